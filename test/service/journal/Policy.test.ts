/**
 * The limits that keep a journal within twice its live data plus 1 MB.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Policy from "../../../src/service/journal/compaction/Policy.ts"

describe.each([0, 2_000_000, 100_000_000])("the limit during a compaction of %i live bytes", (live) => {
  const bound = 2 * live + 1_000_000
  const threshold = Policy.thresholdBytes(live)

  it("a journal stays within its size bound even if its compaction begins late, as after a crash", () => {
    for (const lateness of [0, 0.3, 0.6]) {
      assert.isBelow(Policy.limitBytes(live, threshold + lateness * (bound - threshold), 1), bound)
    }
  })

  it("commits may grow a journal further as its compaction advances, however large the file was", () => {
    for (const cut of [threshold, bound - 100_001, bound, 100 * bound]) {
      assert.isAbove(Policy.limitBytes(live, cut, 0), cut)
      assert.isAtLeast(
        Policy.limitBytes(live, cut, 1) - Policy.limitBytes(live, cut, 0),
        Math.max(live, cut - bound) / 40
      )
    }
  })
})
