/**
 * Which status a refused write gets.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Problems from "../../../src/service/http/Problems.ts"

it.effect("a value is too large if its refusal is tagged so, whatever the wording", () =>
  Effect.gen(function* () {
    const problemOf = (isTooLarge: boolean) =>
      Effect.flip(
        Problems.write<void>(() => Promise.resolve({ refusal: { code: 12, message: "reworded", isTooLarge } }))
      )
    assert.instanceOf(yield* problemOf(true), Problems.TooLarge)
    assert.instanceOf(yield* problemOf(false), Problems.BadRequest)
  })
)
