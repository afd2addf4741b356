import { it } from "@effect/vitest"
import * as Arr from "effect/Array"
import * as Effect from "effect/Effect"
import { assertConverges } from "./AnyState.ts"

it.effect("the membership converges from 640 random states", () =>
  Effect.forEach([...Arr.range(0, 39), ...Arr.range(1000, 1599)], assertConverges)
)
