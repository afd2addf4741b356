/**
 * The trial with which `test` warms up.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as WarmUp from "../../src/cli/WarmUp.ts"
import { live } from "../process/Executable.ts"

it.live("before a busy trial a stand-in answers requests, and before a quiet one none is asked", () =>
  live(
    Effect.gen(function* () {
      assert.isTrue((yield* WarmUp.before(500)).some(({ ending }) => ending === "ok"))
      assert.isEmpty(yield* WarmUp.before(499))
    })
  )
)
