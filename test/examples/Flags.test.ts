/**
 * The example of feature flags.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as TestClock from "effect/testing/TestClock"
import { parts } from "../../docs/examples/flags.ts"
import { TestCluster } from "../../src/harness/drivers/testing/TestCluster.ts"

const nodes = ["n0", "n1", "n2"]

const cluster = Effect.gen(function* () {
  const { ask, heal, partition } = yield* TestCluster
  return {
    heal,
    partition,
    set: (node: string, flag: string, value: string | boolean) => ask(node, { type: "set_flag", flag, value }),
    flags: Effect.forEach(nodes, (node) => Effect.map(ask(node, { type: "flags" }), ({ flags }) => flags))
  }
})

const everywhere = (flags: object) => nodes.map(() => flags)

describe("feature flags", () => {
  it.effect("the last write wins at every node, even for two writes at the same clock time", () =>
    Effect.gen(function* () {
      const { flags, set } = yield* cluster
      yield* set("n0", "dark-mode", true)
      yield* set("n0", "dark-mode", false)
      yield* set("n1", "greeting", "hello")
      yield* TestClock.adjust("1 second")
      assert.deepStrictEqual(yield* flags, everywhere({ "dark-mode": false, greeting: "hello" }))
    }).pipe(Effect.provide(TestCluster.layer(parts, { nodes: 3, seed: 1 })))
  )

  it.effect("after a partition all nodes agree on the later write, whichever side it came from", () =>
    Effect.gen(function* () {
      const { flags, heal, partition, set } = yield* cluster
      yield* partition([["n0"], ["n1", "n2"]])
      yield* set("n1", "dark-mode", "earlier")
      yield* TestClock.adjust("1 second")
      yield* set("n0", "dark-mode", "later")
      yield* TestClock.adjust("1 second")
      assert.deepStrictEqual(yield* flags, [
        { "dark-mode": "later" },
        { "dark-mode": "earlier" },
        { "dark-mode": "earlier" }
      ])
      yield* heal
      yield* TestClock.adjust("5 seconds")
      assert.deepStrictEqual(yield* flags, everywhere({ "dark-mode": "later" }))
      // Concurrent writes: either may win, but all nodes must agree.
      yield* partition([["n0"], ["n1", "n2"]])
      yield* set("n0", "side", "left")
      yield* set("n1", "side", "right")
      yield* heal
      yield* TestClock.adjust("5 seconds")
      const [first, ...others] = yield* flags
      for (const other of others) assert.deepStrictEqual(other, first)
    }).pipe(Effect.provide(TestCluster.layer(parts, { nodes: 3, seed: 1 })))
  )
})
