/** The step of gossip is pure, in many random runs. */
import { it } from "@effect/vitest"
import * as Arr from "effect/Array"
import * as Effect from "effect/Effect"
import { assertRepeatable, walk } from "./Steps.ts"

it.effect("any step of 150 random runs of gossip can be repeated with the same result", () =>
  Effect.forEach(Arr.range(1, 150), (seed) => Effect.map(walk(seed, 80), assertRepeatable))
)
