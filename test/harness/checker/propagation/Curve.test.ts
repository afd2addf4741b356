/**
 * The infection curve is exact at each of its times, however late its last arrival is.
 */
import { assert, it } from "@effect/vitest"
import * as Schema from "effect/Schema"
import * as Curve from "../../../../src/harness/checker/propagation/Curve.ts"

const Times = Schema.NonEmptyArray(Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 100_000 })))

const curveOf = (times: ReadonlyArray<number>) => {
  const arrivals = new Curve.Arrivals()
  for (const time of times) arrivals.add(time)
  return arrivals.toCurve(times.length)
}

const shareAt = (times: ReadonlyArray<number>, ms: number) => times.filter((time) => time <= ms).length / times.length

it.prop(
  "the mean of two curves has, at each of its steps and of its fine points, the mean share of the arrivals until then",
  { one: Times, other: Times },
  ({ one, other: large }) => {
    const other = large.map((time) => time / 100)
    const curve = Curve.mean([curveOf(one), curveOf(other)]) ?? assert.fail()
    const { shares, stepMs } = curve
    assert.isAtMost(shares.length, 257)
    assert.strictEqual(shares.at(-1), 1)
    for (const [step, share] of shares.entries()) {
      assert.closeTo(share, (shareAt(one, step * stepMs) + shareAt(other, step * stepMs)) / 2, 1e-12)
    }
    for (const [index, share] of Curve.fineSharesOf(curve).entries()) {
      const ms = Curve.fineTimeMsOf(index)
      assert.closeTo(share, (shareAt(one, ms) + shareAt(other, ms)) / 2, 1e-12)
    }
  },
  { arbitrary: { runs: 100, seed: 1 } }
)
