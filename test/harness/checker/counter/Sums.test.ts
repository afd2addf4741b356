/**
 * Subset sums, kept as intervals.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Sums from "../../../../src/harness/checker/counter/Sums.ts"

describe("Sums", () => {
  it("the possible sums are the base alone if there are no numbers to add", () => {
    assert.deepStrictEqual(Sums.of(7, []), { intervals: [[7, 7]], exact: true })
  })

  it("possible sums that are contiguous form one interval", () => {
    assert.deepStrictEqual(Sums.of(10, [1, -2, 3]).intervals, [[8, 14]])
    assert.deepStrictEqual(Sums.of(0, [5, 5]).intervals, [
      [0, 0],
      [5, 5],
      [10, 10]
    ])
  })

  it("too many scattered sums are approximated by one interval, inside which membership is unknown", () => {
    const powers = Array.from({ length: 40 }, (_, power) => 3 ** (power % 30) * 10)
    const sums = Sums.of(0, powers)
    assert.isFalse(sums.exact)
    assert.lengthOf(sums.intervals, 1)
    assert.strictEqual(Sums.has(sums, 11), "unknown")
    assert.strictEqual(Sums.has(sums, -1), false)
    assert.strictEqual(
      Sums.has(
        sums,
        powers.reduce((sum, one) => sum + one, 1)
      ),
      false
    )
  })
})
