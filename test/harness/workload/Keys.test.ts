/**
 * The choice of keys.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Keys from "../../../src/harness/workload/Keys.ts"
import { seeded } from "../../node/gossip/Seeded.ts"

it.effect.each([10, 2000, 1_000_000])("of %i keys, each is used about twice as often as the one before", (count) =>
  Effect.gen(function* () {
    const random = yield* seeded("keys")
    const keys = Keys.make(count)
    const drawn = Array.from({ length: 4000 }, () => Keys.draw(keys, 16, random)[0].key)
    for (const rank of [1, 2, 3]) {
      assert.approximately(drawn.filter((key) => key === count - rank).length / drawn.length, 2 ** -rank, 0.03)
    }
  })
)
