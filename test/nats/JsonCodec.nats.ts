/** Fields that JSON cannot hold, over a real NATS server. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Option from "effect/Option"
import * as Schema from "effect/Schema"
import * as Message from "../../src/node/protocol/Message.ts"
import * as Node from "../../src/node/runtime/loop/Node.ts"
import * as Handler from "../../src/node/runtime/parts/Handler.ts"
import * as Rpc from "../../src/node/runtime/loop/Rpc.ts"
import * as NatsTransport from "../../src/service/nats/NatsTransport.ts"
import { live } from "../process/Executable.ts"
import { client, cluster, pollSchedule, server } from "./Servers.ts"

const fields = {
  seen: Schema.ReadonlySet(Schema.Int),
  clock: Schema.ReadonlyMap(Schema.String, Schema.BigInt),
  at: Schema.Option(Schema.Date)
}
const values = { seen: new Set([1, 2]), clock: new Map([["a", 2n ** 62n + 1n]]), at: Option.some(new Date(0)) }
const Sync = Message.body("sync", fields)
const SyncOk = Message.body("sync_ok", fields)

const parts = Layer.merge(
  Handler.layer({
    request: Sync,
    sends: [SyncOk],
    handle: (request, { reply }) => Effect.succeed([reply({ ...request, type: "sync_ok" })])
  }),
  Handler.layer({
    request: Message.body("relay", {}),
    sends: [SyncOk],
    handle: (_, { reply }) =>
      Effect.map(Rpc.call("b", { type: "sync", ...values }, { sends: Sync, reply: SyncOk }), (body) => [reply(body)])
  })
)

it.live("a Set, a Map, a bigint, an Option and a Date make a round trip between two nodes on NATS", () =>
  live(
    Effect.gen(function* () {
      const { url } = yield* server()
      for (const node of ["a", "b"]) {
        yield* Effect.forkScoped(Effect.provide(Node.run(parts), NatsTransport.layer({ servers: url, cluster, node })))
      }
      const { ask } = yield* client(url)
      const reply = yield* Effect.retry(ask("a", { request: { type: "relay" }, reply: SyncOk }), pollSchedule)
      assert.deepStrictEqual(reply, { type: "sync_ok", ...values })
    })
  )
)
