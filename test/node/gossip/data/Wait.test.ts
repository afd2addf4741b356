/** A host's adaptive wait follows the measured lateness: it grows quickly when guests are late, and decays slowly. */
import { assert, describe, it } from "@effect/vitest"
import * as Schema from "effect/Schema"
import * as Wait from "../../../../src/node/gossip/data/Wait.ts"

const Millis = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 5000 }))
const Share = Schema.Finite.check(Schema.isBetween({ minimum: 0.1, maximum: 1 }))

/** The wait after `meetings` meetings that each needed `needed` ms. */
const later = (wait: number | undefined, needed: number, meetings: number): number | undefined =>
  Array.from({ length: meetings }).reduce<number | undefined>((last) => Wait.adapt(last, needed), wait)

describe("the wait of a host", () => {
  it.prop(
    "the needed wait for a share of the guests is the smallest at which that share is in time",
    { latenesses: Schema.NonEmptyArray(Millis), share: Share },
    ({ latenesses, share }) => {
      const enough = Wait.neededMs(latenesses, share, undefined)
      assert.isDefined(enough)
      const inTime = (wait: number) => latenesses.filter((lateness) => lateness <= wait).length
      assert.isAtLeast(inTime(enough), share * latenesses.length)
      assert.isBelow(inTime(enough - 1), share * latenesses.length)
    },
    { arbitrary: { runs: 300, seed: 1 } }
  )

  it("the needed wait ignores outliers: guests that took over 250 ms and over four times the wait", () => {
    assert.strictEqual(Wait.neededMs([30, 250, 251], 1, 10), 250)
    assert.strictEqual(Wait.neededMs([30, 400, 401], 1, 100), 400)
    assert.strictEqual(Wait.neededMs([30, 10_000], 1, undefined), 10_000)
  })

  it("a guest expects the list within two host waits, and within 500 ms however long the wait is", () => {
    assert.strictEqual(Wait.listTimeoutMs(100, 1), 224)
    assert.strictEqual(Wait.listTimeoutMs(10_000, 1), 500)
    assert.strictEqual(Wait.listTimeoutMs(100, 0.9), 0)
  })

  it("with attendance 1 a host waits until 12 ms after the last guest, and with less it does not extend its wait", () => {
    assert.strictEqual(Wait.extend(100, 80, 1), 100)
    assert.strictEqual(Wait.extend(100, 95, 1), 107)
    assert.strictEqual(Wait.extend(100, 95, 0.9), 100)
  })

  it("a stalled host does not extend its wait for guests that arrived after it was over", () => {
    assert.strictEqual(Wait.extend(100, 101, 1), 100)
  })

  it("the needed wait is unknown if no guest came", () => {
    assert.isUndefined(Wait.neededMs([], 1, undefined))
  })

  it("the needed wait for attendance 1 is the lateness of the last guest", () => {
    assert.strictEqual(Wait.neededMs([30, 120, 90], 1, undefined), 120)
  })

  it("the waits of several hosts combine to their mean with attendance below 1, and to their maximum with 1", () => {
    assert.strictEqual(Wait.combine([100, 200, 600], 0.9), 300)
    assert.strictEqual(Wait.combine([100, 200, 600], 1), 600)
    assert.isUndefined(Wait.combine([], 1))
  })

  it("the needed wait counts a guest that is far from all others, but not one that stalled", () => {
    assert.strictEqual(Wait.neededMs([1, 1, 60], 1, 3), 60)
    assert.strictEqual(Wait.neededMs([1, 1, Wait.initialWaitMs + 1], 1, 3), 1)
    assert.strictEqual(Wait.neededMs([200, 300], 1, 200), 300)
  })

  it.prop(
    "a host that does not know the latencies waits beyond the latest guest so far",
    { lateness: Millis },
    ({ lateness }) => assert.isAbove(Wait.extendInitial(lateness), lateness),
    { arbitrary: { runs: 100, seed: 1 } }
  )

  it.prop(
    "a host's wait converges to the needed wait plus the margin, and stays there",
    { wait: Millis, needed: Millis },
    ({ needed, wait }) => {
      const settled = later(wait, needed, 300) ?? 0
      assert.isAtLeast(settled, needed)
      assert.isAtMost(settled, needed + Wait.marginMs + 0.001)
      assert.approximately(Wait.adapt(settled, needed), settled, 0.01 * settled + 0.01)
    },
    { arbitrary: { runs: 200, seed: 1 } }
  )

  it.prop(
    "the wait of a host moves toward what is needed at every meeting, never beyond it by more than the margin",
    { wait: Millis, needed: Millis },
    ({ needed, wait }) => {
      const next = Wait.adapt(wait, needed)
      const goal = later(wait, needed, 1000) ?? 0
      assert.isAtMost(Math.abs(goal - next), Math.abs(goal - wait) + 0.001)
    },
    { arbitrary: { runs: 200, seed: 1 } }
  )

  it("a host's wait grows faster than it decays, because a late guest costs more than waiting", () => {
    const short = later(undefined, 100, 300) ?? 0
    const long = later(undefined, 200, 300) ?? 0
    const up = Wait.adapt(short, 200) - short
    const down = long - Wait.adapt(long, 100)
    assert.isAbove(up, 2 * down)
  })

  it("a host's wait grows by at most the initial wait at a time, however late a guest was", () => {
    assert.isAtMost(Wait.adapt(100, 10_000_000), 100 + Wait.initialWaitMs)
    assert.isAtMost(Wait.adapt(undefined, 10_000_000), Wait.initialWaitMs)
  })

  it("a host's wait never decays to 0", () => {
    assert.isAtLeast(later(undefined, 0, 500) ?? 0, 1)
  })
})
