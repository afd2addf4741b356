/**
 * Subset sums, compared with brute force.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Sums from "../../../../src/harness/checker/counter/Sums.ts"
import { seeded } from "../../../node/gossip/Seeded.ts"

/** All subset sums, by brute force. */
const all = (base: number, numbers: ReadonlyArray<number>): ReadonlySet<number> => {
  const sums = new Set([base])
  for (const number of numbers) for (const more of Array.from(sums, (sum) => sum + number)) sums.add(more)
  return sums
}

describe("Sums", () => {
  it.effect("the possible sums are those of all subsets, whatever the numbers", () =>
    Effect.gen(function* () {
      const random = yield* seeded("sums")
      for (let round = 0; round < 200; round++) {
        const spread = round < 100 ? 10 : 200
        const numbers = Array.from({ length: round % 11 }, () => Math.floor((random.nextDoubleUnsafe() - 0.5) * spread))
        const sums = Sums.of(round, numbers)
        const expected = all(round, numbers)
        assert.isTrue(sums.exact)
        const bound = round + 11 * spread
        const tried = Array.from({ length: 2 * bound + 1 }, (_, index) => index - bound)
        assert.deepStrictEqual(
          tried.filter((sum) => Sums.has(sums, sum) === true),
          tried.filter((sum) => expected.has(sum))
        )
      }
    })
  )
})
