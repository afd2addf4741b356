import { it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { assertConverges } from "./AnyState.ts"

it.effect("the membership converges from 600 random states", () =>
  Effect.forEach(
    Array.from({ length: 600 }, (_, seed) => 1000 + seed),
    assertConverges
  )
)
