/**
 * Nodes that are restored from a backup, that join, and that leave, at random times.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Forgotten from "../../../../src/harness/checker/set/Forgotten.ts"
import * as Simulation from "../../../../src/harness/drivers/simulation/Simulation.ts"
import { idle, parts } from "./BrokerCluster.ts"

describe("these faults at random", () => {
  it.live.each([1, 2])(
    "under random restores, joins and leaves, a value is lost only if all its holders lost it (seed %i)",
    (seed) =>
      Effect.gen(function* () {
        const nemesis = ["restore", "join", "leave", "partition", "pause"] as const
        const scenario = { ...idle, node_count: 5, rate: 30, time_limit: 8000, nemesis, nemesis_interval: 800, seed }
        const { forgotten, history, verdict } = yield* Simulation.simulate({ scenario, parts })
        assert.includeMembers(
          history.faults.map(({ fault }) => fault._tag),
          ["Restore", "Join", "Leave"]
        )
        assert.deepStrictEqual([verdict.defects, Forgotten.inexcusable(verdict.set.incomplete, forgotten)], [[], []])
        const again = yield* Simulation.simulate({ scenario, parts })
        assert.strictEqual(JSON.stringify(again.history), JSON.stringify(history))
      })
  )
})
