/**
 * Runs under all faults, and replays of their scripts.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as Programs from "../../../src/harness/programs/Programs.ts"
import * as Script from "../../../src/harness/search/Script.ts"
import { toSimulated } from "../../../src/harness/search/Validation.ts"

/** The node with its default settings. */
export const node = { profile: "default", settings: {}, peers: "all" } as const

/** A short run of three nodes under all faults. */
export const stormy: Scenario.Scenario = {
  ...Scenario.defaults,
  node_count: 3,
  concurrency: 6,
  rate: 30,
  time_limit: 2000,
  latency: 20,
  latency_dist: "exponential",
  nemesis: Scenario.faults,
  nemesis_interval: 400
}

/** Simulates a script. */
export const replay = (workload: Programs.WorkloadName, script: Script.Script) =>
  Effect.flatMap(toSimulated(script), (scenario) => Programs.simulate(workload, scenario, node))

/** Tests for each workload that a run can be saved as a script and replayed. */
export const testReplays = (workloads: ReadonlyArray<Programs.WorkloadName>) => {
  it.live.each(workloads)("the script of a run of %s under all faults gives the same run", (workload) =>
    Effect.gen(function* () {
      const original = yield* Programs.simulate(workload, stormy, node)
      const script = yield* Script.parse(Script.format(Script.fromReport(original)))
      assert.isUndefined(script.nemesis)
      assert.isAbove(script.requests.length, 5)
      const { history } = yield* replay(workload, script)
      assert.deepStrictEqual(history.operations, original.history.operations)
      assert.deepStrictEqual(history.transmissions, original.history.transmissions)
    })
  )
}
