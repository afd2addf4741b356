import { assert, describe, it } from "@effect/vitest"
import * as Ttl from "../../../src/service/map/Ttl.ts"

describe("a time to live as text", () => {
  it.each([
    ["500ms", 500],
    ["30s", 30_000],
    ["1.5m", 90_000],
    ["1h30m", 5_400_000],
    ["1m0.5s", 60_500],
    ["1 day 2 hours", 93_600_000],
    ["1 hour", 3_600_000],
    ["7 days", 604_800_000]
  ])("the time to live %s is %d ms", (text, ms) => {
    assert.strictEqual(Ttl.parseMs(text), ms)
  })

  it.each(["", "30", "0s", "-1s", "1M", "1 year", "4000d", "30s ", "1h30", "1h-30m", "1h1y"])(
    "%j is no time to live",
    (text) => {
      assert.isUndefined(Ttl.parseMs(text))
    }
  )
})
