/**
 * A host's wait follows what hosts measure: quickly when people come too late, slowly when it was too long.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Schema from "effect/Schema"
import * as Wait from "../../../src/gossip/data/Wait.ts"

const Millis = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 5000 }))
const Share = Schema.Finite.check(Schema.isBetween({ minimum: 0.1, maximum: 1 }))

/** The wait after so many meetings for which `needed` would have been enough. */
const later = (wait: number | undefined, needed: number, meetings: number): number | undefined =>
  Array.from({ length: meetings }).reduce<number | undefined>((last) => Wait.adapt(last, needed), wait)

describe("the wait of a host", () => {
  it.prop(
    "the wait that would have been enough for a share of the guests is the least with that share in time",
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

  it("the wait that would have been enough leaves out guests who took over 250 ms and four times the wait", () => {
    assert.strictEqual(Wait.neededMs([30, 250, 251], 1, 10), 250)
    assert.strictEqual(Wait.neededMs([30, 400, 401], 1, 100), 400)
    assert.strictEqual(Wait.neededMs([30, 10_000], 1, undefined), 10_000)
  })

  it("the wait of a host lets guests expect a list within two such waits, and within 500 ms however long it is", () => {
    assert.strictEqual(Wait.listTimeoutMs(100, 1), 224)
    assert.strictEqual(Wait.listTimeoutMs(10_000, 1), 500)
    assert.strictEqual(Wait.listTimeoutMs(100, 0.9), 0)
  })

  it("the wait of a host for everybody goes on until 12 ms after the last guest, and that for a share does not", () => {
    assert.strictEqual(Wait.extend(100, 80, 1), 100)
    assert.strictEqual(Wait.extend(100, 95, 1), 107)
    assert.strictEqual(Wait.extend(100, 95, 0.9), 100)
  })

  it("the wait of a host that was held up is not made longer by guests who came meanwhile", () => {
    assert.strictEqual(Wait.extend(100, 101, 1), 100)
  })

  it("the wait that would have been enough for nobody is unknown", () => {
    assert.isUndefined(Wait.neededMs([], 1, undefined))
  })

  it("the wait that would have been enough for everybody is that of the last", () => {
    assert.strictEqual(Wait.neededMs([30, 120, 90], 1, undefined), 120)
  })

  it("the wait of several hosts is the mean of theirs if some guests may be late, and the longest if none may", () => {
    assert.strictEqual(Wait.combine([100, 200, 600], 0.9), 300)
    assert.strictEqual(Wait.combine([100, 200, 600], 1), 600)
    assert.isUndefined(Wait.combine([], 1))
  })

  it("the wait of a host counts a guest that is far from all others, and none that was held up for too long", () => {
    assert.strictEqual(Wait.neededMs([1, 1, 60], 1, 3), 60)
    assert.strictEqual(Wait.neededMs([1, 1, Wait.initialWaitMs + 1], 1, 3), 1)
    assert.strictEqual(Wait.neededMs([200, 300], 1, 200), 300)
  })

  it.prop(
    "the wait of a host that knows nothing goes beyond everybody who has come so far",
    { lateness: Millis },
    ({ lateness }) => assert.isAbove(Wait.extendInitial(lateness), lateness),
    { arbitrary: { runs: 100, seed: 1 } }
  )

  it.prop(
    "the wait of a host comes to what is needed, and a little more, after some meetings, and stays there",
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

  it("the wait of a host grows faster than it shrinks, because coming too late costs more than waiting", () => {
    const [short, long] = [later(undefined, 100, 300) ?? 0, later(undefined, 200, 300) ?? 0]
    const [up, down] = [Wait.adapt(short, 200) - short, long - Wait.adapt(long, 100)]
    assert.isAbove(up, 2 * down)
  })

  it("the wait of a host grows by no more than the first guess at a time, however late somebody came", () => {
    assert.isAtMost(Wait.adapt(100, 10_000_000), 100 + Wait.initialWaitMs)
    assert.isAtMost(Wait.adapt(undefined, 10_000_000), Wait.initialWaitMs)
  })

  it("the wait of a host is never nothing", () => {
    assert.isAtLeast(later(undefined, 0, 500) ?? 0, 1)
  })
})
