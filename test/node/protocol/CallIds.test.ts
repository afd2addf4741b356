/** The ids of calls, for any random draw. */
import { assert, describe, it } from "@effect/vitest"
import { minCallId, randomFirstCallId } from "../../../src/node/protocol/CallIds.ts"

/** An RNG that always returns this value. */
const constantRandom = (share: number) => ({ nextIntUnsafe: () => 0, nextDoubleUnsafe: () => share })

describe("the id of the first call of a process", () => {
  it.each([0, 0.1, 0.5, 1 - Number.EPSILON / 2])(
    "the id of a process's first call is above those of messages and 10^12 below 2^53, if the RNG returns %d",
    (share) => {
      const id = randomFirstCallId(constantRandom(share))
      assert.isTrue(Number.isSafeInteger(id) && id >= minCallId)
      assert.isBelow(id + 1e12, Number.MAX_SAFE_INTEGER)
    }
  )

  it("the id of the first call of a process is above the clock in ms times 100 until the year 2286", () => {
    assert.isBelow(Date.parse("2286-01-01") * 100, randomFirstCallId(constantRandom(0)))
  })
})
