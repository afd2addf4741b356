/**
 * Which status a refused write gets.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Problems from "../../../src/service/http/Problems.ts"

it.effect.each([
  ["invalid", Problems.BadRequest],
  ["too-large", Problems.TooLarge],
  ["no-room", Problems.NoRoom],
  ["shutting-down", Problems.Unavailable]
] as const)("the kind of a refusal decides its status, whatever the wording: %s", ([kind, problem]) =>
  Effect.map(Effect.flip(Problems.mapRefusal(Effect.fail({ kind, message: "reworded" }))), (found) =>
    assert.isTrue(found instanceof problem)
  )
)
