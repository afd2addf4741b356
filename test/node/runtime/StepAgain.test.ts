/**
 * The state of a node is an immutable value: stepping again from a saved one gives the same result.
 *
 * The node under test runs gossip and a user-defined component. Its inputs are valid and invalid messages of every
 * type, ticks, and finally the end of input.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { print } from "../../../src/node/protocol/JsonText.ts"
import { init, lines, message, printed } from "./Cluster.ts"
import { assertRepeatable, nodeOf, Run } from "./RandomRuns.ts"

describe("a step that is taken again", () => {
  it.effect.prop(
    "stepping again from any saved state, in any order, gives the same outputs and states, and no saved state has changed",
    Run.fields,
    (run) => assertRepeatable(run),
    { arbitrary: { runs: 12, seed: 1 } }
  )

  const started = Effect.gen(function* () {
    const node = yield* nodeOf({ profile: "default", heedsTopology: false })
    return { ...node, state: yield* node.after(node.initial, lines(init(4))) }
  })

  const broadcast = (value: string) => lines(message({ type: "broadcast", message: value, msg_id: 1 }))
  const read = lines(message({ type: "read", msg_id: 2 }))

  it.effect("a broadcast handled twice from the same state is forwarded by the same messages both times", () =>
    Effect.gen(function* () {
      const { state, step } = yield* started
      const [, first] = yield* step(state, broadcast("a"))
      const [, second] = yield* step(state, broadcast("a"))
      assert.deepStrictEqual(
        first.messages.map((one) => one.body.type),
        ["gossip", "gossip", "broadcast_ok"]
      )
      assert.deepStrictEqual(printed(second), printed(first))
    })
  )

  it.effect("two steps from one state do not change each other's result", () =>
    Effect.gen(function* () {
      const { after, state, step } = yield* started
      const left = yield* after(state, broadcast("a"), broadcast("c"))
      const right = yield* after(state, broadcast("b"))
      for (const [of, values] of [
        [state, []],
        [left, ["a", "c"]],
        [right, ["b"]]
      ] as const) {
        const [, turn] = yield* step(of, read)
        assert.include(printed(turn)[0], `"messages": ${print(values)}`)
      }
    })
  )

  it.effect("stepping again with another seed sends to other peers, and stores the same values", () =>
    Effect.gen(function* () {
      const { state, step, view } = yield* started
      const futures = yield* Effect.forEach([1, 2, 3, 4, 5, 6], (seed) => step(state, broadcast("a"), { seed }))
      const receivers = futures.map(([, { messages }]) => print(messages.map(({ dest }) => dest)))
      assert.isAbove(new Set(receivers).size, 1)
      const reads = futures.map(([after]) => view(after).read)
      assert.deepStrictEqual(new Set(reads), new Set([`["a"]`]))
    })
  )
})
