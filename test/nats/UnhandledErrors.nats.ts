/** Messages that a peer refuses, over a real NATS server. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as References from "effect/References"
import { Gossip } from "../../src/node/api/Gossip.ts"
import * as Message from "../../src/node/protocol/Message.ts"
import * as Node from "../../src/node/runtime/loop/Node.ts"
import * as Handler from "../../src/node/runtime/parts/Handler.ts"
import { ReplicatedMap } from "../../src/service/map/ReplicatedMap.ts"
import * as NatsTransport from "../../src/service/nats/NatsTransport.ts"
import { assertMentions } from "../Mentions.ts"
import { layerLog, type Parts } from "../node/runtime/Cluster.ts"
import { live } from "../process/Executable.ts"
import { client, cluster, NotYet, pollSchedule, server } from "./Servers.ts"

const GoOk = Message.body("go_ok", {})

/** Sends b a message of the map, as a publish does before b's first heartbeat, and then a message of a user. */
const sender = Handler.layer({
  request: Message.body("go", {}),
  sends: [Message.body("gossip_map", {}), Message.body("rumour", {}), GoOk],
  handle: (_, { reply, send }) =>
    Effect.succeed([send("b", { type: "gossip_map" }), send("b", { type: "rumour" }), reply({ type: "go_ok" })])
})

it.live("a node on NATS logs that a peer refuses a user's message, but not that the peer has no map", () =>
  live(
    Effect.gen(function* () {
      const { url } = yield* server()
      const log: Array<string> = []
      const start = (node: string, parts: Parts) =>
        Node.run(parts).pipe(
          Effect.provide(Layer.provideMerge(NatsTransport.layer({ servers: url, cluster, node }), layerLog(log))),
          Effect.provideService(References.MinimumLogLevel, "Warn"),
          Effect.forkScoped
        )
      yield* start("a", Layer.merge(ReplicatedMap.layer, sender))
      yield* start("b", Gossip.layer)
      const { answered, ask } = yield* client(url)
      yield* answered("b")
      yield* Effect.retry(ask("a", { request: { type: "go" }, reply: GoOk }), pollSchedule)
      const warning = yield* Effect.suspend(() => {
        const line = log.find((one) => one.includes("error 10"))
        return line === undefined ? new NotYet({ message: "no warning" }) : Effect.succeed(line)
      }).pipe(Effect.retry(pollSchedule))
      assertMentions(warning, "b", "10", "rumour")
      assert.notInclude(log.join(), "gossip_map")
    })
  )
)
