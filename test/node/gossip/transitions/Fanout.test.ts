/** Batching: how values that arrive in one chunk are forwarded. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Queue from "effect/Queue"
import * as Stream from "effect/Stream"
import { Gossip } from "../../../../src/node/api/Gossip.ts"
import * as Node from "../../../../src/node/runtime/loop/Node.ts"
import { Transport } from "../../../../src/node/runtime/transport/Transport.ts"
import type { Envelope, Outgoing } from "../../../../src/node/protocol/Wire.ts"
import { layerRandom } from "../../../../src/harness/drivers/testing/TestNode.ts"
import { assemble, init, lines, message } from "../../runtime/Cluster.ts"

const broadcast = (value: number) => message({ type: "broadcast", message: value })

/** The values in the first messages that a node sends to its two peers for one chunk of lines. No time passes. */
const forwarded = Effect.fnUntraced(function* (
  options: { readonly batches?: boolean },
  count: number,
  chunk: ReadonlyArray<Envelope>
) {
  const sent = yield* Queue.unbounded<Outgoing>()
  const transport = Transport.of({
    ...options,
    incoming: Stream.concat(Stream.fromArray(lines(init(3), ...chunk).lines), Stream.never),
    send: (messages) =>
      Queue.offerAll(
        sent,
        messages.filter(({ body }) => body.type === "gossip")
      )
  })
  yield* Node.run(Gossip.layer).pipe(
    Effect.provideService(Transport, transport),
    Effect.provide(layerRandom(1)),
    Effect.forkScoped
  )
  const messages = yield* Queue.takeN(sent, count)
  const to = (peer: string) => messages.filter(({ dest }) => dest === peer).map(({ body }) => body["messages"])
  return { n2: to("n2"), n3: to("n3") }
})

it.effect("broadcasts in one chunk are forwarded individually, unless the transport enables batches", () =>
  Effect.gen(function* () {
    assert.deepStrictEqual(yield* forwarded({}, 2, [broadcast(1), broadcast(2)]), { n2: [[1]], n3: [[1]] })
  })
)

it.effect("consecutive broadcasts share a batch, and a peer's values do not go back to that peer", () =>
  Effect.gen(function* () {
    const chunk = [broadcast(1), broadcast(2), message({ type: "gossip", messages: [3] }, "n2"), broadcast(4)]
    assert.deepStrictEqual(yield* forwarded({ batches: true }, 5, chunk), { n2: [[1, 2], [4]], n3: [[1, 2], [3], [4]] })
  })
)

it.effect("a batch is forwarded at once even if the line after it is not for gossip", () =>
  Effect.gen(function* () {
    const chunk = [broadcast(1), broadcast(2), message({ type: "unknown", msg_id: 3 })]
    assert.deepStrictEqual(yield* forwarded({ batches: true }, 2, chunk), { n2: [[1, 2]], n3: [[1, 2]] })
  })
)

it.effect("a forward of 600,000 messages does not exceed the limit on function arguments", () =>
  Effect.gen(function* () {
    const { after, initial, step } = yield* assemble(Gossip.layer)
    const state = yield* after(
      initial,
      lines(init(102), message({ type: "configure", fanout: 100, message_values: 1 }))
    )
    const values = Array.from({ length: 6000 }, (_, value) => value)
    const [, { messages }] = yield* step(state, lines(message({ type: "gossip", messages: values }, "n2")))
    assert.strictEqual(messages.length, 100 * values.length)
  })
)
