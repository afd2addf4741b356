/**
 * Scripted crashes, and scripted faults together with random ones.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { Fault } from "../../../../src/harness/history/History.ts"
import { dropped, run } from "./TimedRuns.ts"

describe("timed faults", () => {
  it.live("timed faults are added to random ones, and do not change which faults are drawn at random", () =>
    Effect.gen(function* () {
      const withNemesis = { nemesis: ["partition" as const], nemesis_interval: 1000 }
      const without = yield* run([], withNemesis)
      const both = yield* run([{ from: 3000, to: 4000, fault: Fault.Pause({ nodes: ["n2"] }) }], withNemesis)
      const [timed, others] = [true, false].map((isTimed) =>
        both.faults.filter(({ fault }) => (fault._tag === "Pause") === isTimed)
      )
      assert.lengthOf(timed ?? [], 1)
      assert.deepStrictEqual(others, without.faults)
      assert.deepStrictEqual(
        both.operations.map(({ request }) => request),
        without.operations.map(({ request }) => request)
      )
    })
  )

  it.live("a node that crashes at a given time loses what is sent to it until it restarts", () =>
    Effect.gen(function* () {
      const fault = Fault.Crash({ nodes: ["n3"] })
      const history = yield* run([{ from: 1000, to: 4000, fault }])
      const lost = dropped(history)
      assert.isNotEmpty(lost)
      for (const { dest, why } of lost) assert.deepStrictEqual([dest, why], ["n3", "crash"])
    })
  )
})
