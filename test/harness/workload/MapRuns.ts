/**
 * Runs of the map workload on the real map.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as Programs from "../../../src/harness/programs/Programs.ts"
import * as MapSweep from "../../tools/soak/MapSweep.ts"

/** Simulates the map with these settings, by default on three nodes. */
export const run = (changes: Partial<Scenario.Scenario>, settings = {}) =>
  Programs.simulate(
    "map",
    { ...Scenario.defaults, node_count: 3, latency: 20, ...changes },
    { profile: "default", settings, peers: "all", publish: changes.publish }
  )

/** Tests the random run of each seed. */
export const testRandomRuns = (seeds: ReadonlyArray<number>) => {
  it.live.each(seeds)("the map keeps its promises in the random run %i", (seed) =>
    Effect.map(MapSweep.failuresOf(seed), (failures) => assert.deepStrictEqual(failures, []))
  )
}
