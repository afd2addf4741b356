/**
 * The time axis and its folds.
 */
import { assert, describe, it } from "@effect/vitest"
import { fitAxis, ticksOf, positionOf, toSegments, timeAt } from "../../../../src/harness/report/viewer/Axis.ts"

/** Two messages of 50 ms, and 4 s between them. */
const apart = toSegments([0, 50, 4050, 4100], 50)

describe("a time axis", () => {
  it("a time axis folds the time between events in which nothing happens, and leaves room beside them", () => {
    assert.deepStrictEqual(apart, [
      { from: 0, to: 75, isFolded: false },
      { from: 75, to: 4025, isFolded: true },
      { from: 4025, to: 4125, isFolded: false }
    ])
  })

  it("a time axis folds nothing that lasts only as long as a few messages", () => {
    assert.deepStrictEqual(toSegments([0, 150, 300], 50), [{ from: 0, to: 325, isFolded: false }])
  })

  it("a time axis folds the longest gaps if there are many", () => {
    const events = Array.from({ length: 21 }, (_, index) => index * index * 1000)
    const folds = toSegments(events, 10).filter(({ isFolded }) => isFolded)
    assert.strictEqual(folds.length, 8)
    assert.strictEqual(folds[0]?.from, 144_005)
  })

  it("an axis maps each time to a position and back", () => {
    const axis = fitAxis(apart, 500, 72)
    assert.strictEqual(axis.at(-1)?.right, 500)
    for (const time of [0, 0, 50, 75, 1000, 4025, 4060, 4125]) {
      assert.approximately(timeAt(axis, positionOf(axis, time)), time, 1e-6)
    }
    assert.strictEqual(positionOf(axis, 9999), 500)
    assert.strictEqual(timeAt(axis, -1), 0)
  })

  it("a time axis has ticks at round times, none of them in a fold", () => {
    const axis = fitAxis(apart, 500, 72)
    assert.deepStrictEqual(
      ticksOf(axis, 40).map(({ time }) => time),
      [0, 20, 40, 60, 4040, 4060, 4080, 4100, 4120]
    )
  })

  it("a tick carries the spacing that its label needs, even if it is alone in its segment", () => {
    const seconds = toSegments([2_550_000, 2_600_000, 5_900_000, 6_000_000], 50_000)
    assert.deepStrictEqual(
      ticksOf(fitAxis(seconds, 220, 72), 64).map(({ step, time }) => [time, step]),
      [
        [2_600_000, 200_000],
        [6_000_000, 200_000]
      ]
    )
  })
})
