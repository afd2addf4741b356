/**
 * A test cluster that runs gossip under faults is deterministic.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as TestClock from "effect/testing/TestClock"
import { Gossip } from "../../../../src/node/api/Gossip.ts"
import { TestCluster } from "../../../../src/harness/drivers/testing/TestCluster.ts"
import { ReadOk } from "../../../../src/node/protocol/Broadcast.ts"
import type { Envelope } from "../../../../src/node/protocol/Wire.ts"

describe("TestCluster with gossip", () => {
  /** All messages of a cluster with this seed, while values spread despite loss and a partition. */
  const run = (seed: number) =>
    Effect.gen(function* () {
      const { ask, drop, heal, nodes, partition, sent } = yield* TestCluster
      let count = 0
      yield* drop(() => count++ % 3 === 0)
      for (let value = 0; value < 20; value++) {
        if (value === 5) yield* partition([["n0", "n1"]])
        if (value === 15) yield* heal
        yield* ask(`n${value % nodes.length}`, { type: "broadcast", message: value })
        yield* TestClock.adjust(50)
      }
      yield* TestClock.adjust("20 seconds")
      for (const node of nodes) {
        const { messages } = yield* ask(node, { type: "read" }, ReadOk)
        assert.lengthOf(messages, 20)
      }
      return yield* sent
    }).pipe(Effect.provide(TestCluster.layer(Gossip.layer, { nodes: 5, seed, latency: 10 })))

  it.effect("a test cluster sends the same messages with the same seed, and others with another seed", () =>
    Effect.gen(function* () {
      const runs: Array<ReadonlyArray<Envelope>> = []
      for (const seed of [1, 1, 2]) {
        yield* TestClock.setTime(0)
        runs.push(yield* run(seed))
      }
      const [one, same, other] = runs
      assert.isAbove(one?.length ?? 0, 100)
      assert.deepStrictEqual(same, one)
      assert.notDeepEqual(other, one)
      // By default, the test clock warns after waiting a second of real time for a fiber, which a busy machine may
      // need.
    }).pipe(Effect.provide(TestClock.layer({ warningDelay: "1 hour" })))
  )
})
