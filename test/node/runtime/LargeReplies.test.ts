/** A chunk of short requests with large replies. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import * as Message from "../../../src/node/protocol/Message.ts"
import type { Outgoing } from "../../../src/node/protocol/Wire.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"
import * as Node from "../../../src/node/runtime/loop/Node.ts"
import * as Output from "../../../src/node/runtime/contract/Output.ts"
import { Transport } from "../../../src/node/runtime/transport/Transport.ts"
import { init, lines, message } from "./Cluster.ts"

const FetchOk = Message.body("fetch_ok", { text: Schema.String })
const text = "x".repeat(1_000_000)

const fetcher = Component.layer({
  name: "fetcher",
  requests: Message.union(Message.body("fetch", {})),
  sends: Message.union(FetchOk),
  initial: 0,
  step: (state) => [state, [Output.of<typeof FetchOk.Type>().reply({ type: "fetch_ok", text })]]
})

it.effect("a chunk whose replies are large is answered in order, a few megabytes a step", () =>
  Effect.gen(function* () {
    const ids = Array.from({ length: 100 }, (_, index) => index + 10)
    const sends: Array<ReadonlyArray<Outgoing>> = []
    const transport = Transport.of({
      batches: true,
      incoming: Stream.fromArray(lines(init(1), ...ids.map((msg_id) => message({ type: "fetch", msg_id }))).lines),
      send: (messages) => Effect.sync(() => void sends.push(messages.filter(({ body }) => body.type === "fetch_ok")))
    })
    yield* Effect.provideService(Node.run(fetcher), Transport, transport)
    assert.deepStrictEqual(
      sends.flat().map(({ in_reply_to }) => in_reply_to),
      ids
    )
    assert.isBelow(Math.max(...sends.map(({ length }) => length)), 10)
  })
)
