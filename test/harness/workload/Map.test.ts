/**
 * The map workload on the real map.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { Fault } from "../../../src/harness/history/History.ts"
import { run, testRandomRuns } from "./MapRuns.ts"

describe("the map workload", () => {
  it.live("a run of the map is valid even if a crash makes every request of a type fail", () =>
    Effect.gen(function* () {
      const faults = [{ from: 0, to: 10_000, fault: Fault.Crash({ nodes: ["n0"] }) }]
      assert.deepStrictEqual((yield* run({ node_count: 1, faults })).verdict.signature, [])
    })
  )

  testRandomRuns([1, 2])
})
