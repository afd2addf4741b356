/**
 * A test node is deterministic: one seed gives one output, byte for byte.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Random from "effect/Random"
import * as Schema from "effect/Schema"
import { Gossip } from "../../../../src/node/api/Gossip.ts"
import * as Handler from "../../../../src/node/runtime/parts/Handler.ts"
import { layerRandom, TestNode } from "../../../../src/harness/drivers/testing/TestNode.ts"
import { body } from "../../../../src/node/protocol/Message.ts"
import type { Envelope } from "../../../../src/node/protocol/Wire.ts"
import { init, message } from "../../../node/runtime/Cluster.ts"

const draw = Handler.layer({
  request: body("draw", {}),
  sends: [body("draw_ok", { drawn: Schema.Finite })],
  handle: (_, { random, reply }) => Effect.succeed([reply({ type: "draw_ok", drawn: random.nextDoubleUnsafe() })])
})

const hop = Handler.layer({
  request: body("hop", {}),
  sends: [body("hop_ok", {})],
  handle: Effect.fnUntraced(function* (_, { reply }) {
    for (let hops = 0; hops < 1000; hops++) yield* Effect.yieldNow
    return [reply({ type: "hop_ok" })]
  })
})

const inputs: ReadonlyArray<Envelope | string> = [
  ...Array.from({ length: 40 }, (_, index) => message({ type: "broadcast", message: { index }, msg_id: index })),
  "nonsense",
  message({ type: "gossip", messages: ["a", "b"] }, "n5"),
  message({ type: "read", msg_id: 50 }),
  message({ type: "gossip_stats", msg_id: 51 }),
  message({ type: "draw", msg_id: 52 })
]

/** The entire output of one node of 25 with this seed. */
const output = Effect.fnUntraced(
  function* (_seed: string | number) {
    const test = yield* TestNode
    return (yield* test.lines(init(25), ...inputs)).join("\n")
  },
  (effect, seed) => Effect.provide(effect, TestNode.layer(Layer.merge(Gossip.layer, draw), { seed }))
)

describe("TestNode", () => {
  it.effect("a test node gives the same output for the same seed, byte for byte", () =>
    Effect.gen(function* () {
      for (const seed of [0, 1, "seed"]) assert.strictEqual(yield* output(seed), yield* output(seed))
    })
  )

  it.effect("another seed gives another output", () =>
    Effect.gen(function* () {
      const outputs = yield* Effect.forEach([0, 1, 2, "seed", "seed/n1", "seed/n2"], output)
      assert.strictEqual(new Set(outputs).size, 6)
    })
  )

  it.effect("concurrent nodes with the same seed do not share an RNG", () =>
    Effect.gen(function* () {
      const alone = yield* output(7)
      const [one, other] = yield* Effect.all([output(7), output(7)], { concurrency: 2 })
      assert.deepStrictEqual([one, other], [alone, alone])
    })
  )

  it.effect("`layerRandom` gives the same numbers for the same seed", () =>
    Effect.gen(function* () {
      const numbers = (seed: number) =>
        Effect.provide(Effect.all([Random.next, Random.next, Random.next]), layerRandom(seed))
      assert.deepStrictEqual(yield* numbers(1), yield* numbers(1))
      assert.notDeepEqual(yield* numbers(1), yield* numbers(2))
    })
  )

  it.effect("`send` waits for a handler that yields to other fibers many times", () =>
    Effect.gen(function* () {
      const { send } = yield* TestNode
      yield* send(init(1))
      const [answer] = yield* send(message({ type: "hop", msg_id: 1 }))
      assert.strictEqual(answer?.body["type"], "hop_ok")
    }).pipe(Effect.provide(TestNode.layer(hop, { seed: 1 })))
  )

  it.effect("each chunk is handled after the one before, and `send` returns what the node has sent meanwhile", () =>
    Effect.gen(function* () {
      const test = yield* TestNode
      assert.lengthOf(yield* test.lines(init(1)), 1)
      assert.deepStrictEqual(yield* test.sent, [])
      const [answer] = yield* test.send(message({ type: "read", msg_id: 2 }))
      assert.deepStrictEqual(answer, {
        src: "n1",
        dest: "c1",
        body: { type: "read_ok", messages: [], in_reply_to: 2, msg_id: 1 }
      })
    }).pipe(Effect.provide(TestNode.layer(Gossip.layer, { seed: 1 })))
  )
})
