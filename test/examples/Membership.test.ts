import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as TestClock from "effect/testing/TestClock"
import { parts } from "../../docs/examples/membership.ts"
import { TestCluster } from "../../src/harness/drivers/testing/TestCluster.ts"

const cluster = TestCluster.layer(parts, { nodes: 4, seed: 1, latency: "20 millis" })

/** The nodes that this node considers up. */
const members = Effect.fnUntraced(function* (node: string) {
  const { ask } = yield* TestCluster
  const { up } = yield* ask(node, { type: "members" })
  return up
})

const all = ["n0", "n1", "n2", "n3"]

it.effect("a crashed node is soon considered down, and up again after its restart", () =>
  Effect.gen(function* () {
    const { ask, crash, restart } = yield* TestCluster
    yield* Effect.forEach(all, members)
    yield* TestClock.adjust("10 seconds")
    yield* crash("n3")
    yield* TestClock.adjust("10 seconds")
    for (const node of ["n0", "n1", "n2"]) assert.deepStrictEqual(yield* members(node), ["n0", "n1", "n2"])

    yield* restart("n3")
    yield* TestClock.adjust("10 seconds")
    for (const node of all) assert.deepStrictEqual(yield* members(node), all)
    // The pings store nothing: the two status changes are the only values.
    assert.deepInclude(yield* ask("n0", { type: "read" }), {
      messages: [
        ["n3", 1],
        ["n3", 2]
      ]
    })
  }).pipe(Effect.provide(cluster))
)

it.effect("each side of a partition considers the other down until it heals", () =>
  Effect.gen(function* () {
    const { heal, partition } = yield* TestCluster
    yield* Effect.forEach(all, members)
    yield* partition([["n0", "n1"]])
    yield* TestClock.adjust("20 seconds")
    assert.deepStrictEqual(yield* members("n0"), ["n0", "n1"])
    assert.deepStrictEqual(yield* members("n3"), ["n2", "n3"])
    yield* heal
    yield* TestClock.adjust("20 seconds")
    for (const node of all) assert.deepStrictEqual(yield* members(node), all)
  }).pipe(Effect.provide(cluster))
)
