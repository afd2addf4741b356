/** A seeded part of what `npm run soak -- starts` runs. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Random from "effect/Random"
import { check } from "./Check.ts"
import { all } from "./Starts.ts"

const sample = Effect.runSync(Random.withSeed(Random.shuffle(all.keys()), 1)).slice(0, 60)

it.each(sample)("in start %i, no node denies keys or stays out of service with the data", (index) => {
  assert.deepStrictEqual(check(index).problems, [])
})
