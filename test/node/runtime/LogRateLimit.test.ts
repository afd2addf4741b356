/** The log rate limit: a few warnings are logged individually, a flood is summarized, and the count loses none. */
import { assert, describe, it } from "@effect/vitest"
import * as Schema from "effect/Schema"
import { add, maxPerSecond, initial, summary } from "../../../src/node/runtime/diagnostics/LogRateLimit.ts"

/** The lines that are logged for one warning at each of these times. */
const loggedAt = (times: ReadonlyArray<number>) => {
  const logged: Array<string> = []
  let limit = initial
  for (const [index, now] of times.entries()) {
    const [lines, next] = add(limit, `#${index}`, now)
    logged.push(...lines)
    limit = next
  }
  return [...logged, ...summary(limit)]
}

const times = (count: number, now: number) => Array.from({ length: count }, () => now)
const summaryOf = (suppressedCount: number) => summary({ ...initial, suppressedCount }).join()

describe("LogRateLimit", () => {
  it("the first ten warnings of a second are logged", () => {
    assert.strictEqual(maxPerSecond, 10)
    assert.deepStrictEqual(
      loggedAt(times(10, 5)),
      Array.from({ length: 10 }, (_, index) => `#${index}`)
    )
  })

  it("suppressed warnings are summarized with the first warning of the next second", () => {
    const logged = loggedAt([...times(25, 0), 999, 1000])
    assert.deepStrictEqual(logged.slice(9), ["#9", summaryOf(16), "#26"])
  })

  it("warnings that are still suppressed at the end are summarized", () => {
    assert.deepStrictEqual(loggedAt(times(11, 0)).slice(9), ["#9", summaryOf(1)])
  })

  it("ten warnings are logged in every second", () => {
    assert.lengthOf(loggedAt([...times(10, 0), ...times(10, 1000), ...times(10, 2000)]), 30)
  })

  it("the rate limit's window starts at its first warning, not at a whole second", () => {
    const logged = loggedAt([...times(10, 1_700_000_000_500), ...times(10, 1_700_000_001_499), 1_700_000_001_500])
    assert.deepStrictEqual(logged.slice(9), ["#9", summaryOf(10), "#20"])
  })

  it("warnings are logged even if the clock is set back", () => {
    assert.deepStrictEqual(loggedAt([...times(10, 3_600_000), ...times(2, 0)]).slice(10), ["#10", "#11"])
  })

  it.prop(
    "every warning is logged or counted in a summary, and at most eleven lines a second are logged",
    { gaps: Schema.Array(Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 300 }))) },
    ({ gaps }) => {
      let now = 0
      const many = gaps.flatMap((gap) => times(5, (now += gap)))
      const logged = loggedAt(many)
      const counted = logged.map((text) => (text.startsWith("#") ? 1 : Number.parseInt(text, 10)))
      assert.strictEqual(
        counted.reduce((sum, one) => sum + one, 0),
        many.length
      )
      assert.isAtMost(logged.length, 11 * (1 + Math.floor(now / 1000)) + 1)
    },
    { arbitrary: { runs: 300, seed: 1 } }
  )
})
