/**
 * The data of the page of a long simulated run.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { pageData } from "../../../../src/harness/report/page/PageData.ts"
import * as Spread from "../../../../src/harness/checker/propagation/Spread.ts"
import { simulated } from "./Runs.ts"

describe("the page data", () => {
  it.effect("the page data has the measured coverage in a bounded number of points, however long the run", () =>
    Effect.gen(function* () {
      const result = yield* simulated({
        node_count: 9,
        rate: 60,
        time_limit: 20_000,
        latency: 20,
        latency_dist: "exponential",
        nemesis: ["partition"],
        nemesis_interval: 2000
      })
      const { courses } = result
      const { curves } = pageData(result, "").charts
      assert.isDefined(curves)
      assert.isAbove(courses.byKey.size, 500)
      assert.isAbove(curves.after.length, 200)
      assert.isAtMost(curves.after.length, 401)
      const coverage = Spread.coverageOf(courses, 9)
      for (const [index, after] of curves.after.entries()) {
        if (index % 20 === 0) {
          assert.approximately(curves.mean[index] ?? -1, coverage(after), 0.001)
        }
        assert.isAtMost(curves.low[index] ?? 2, curves.high[index] ?? -1)
      }
      assert.approximately(curves.mean.at(-1) ?? -1, result.spread?.coverage ?? NaN, 1e-9)
    })
  )
})
