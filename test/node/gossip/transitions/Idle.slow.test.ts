/** An idle cluster costs almost nothing. */
import { it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { assertBacksOff, ways } from "./IdleCluster.ts"

it.live.each(ways)(
  "with $how, each of 25 idle nodes backs off to the longest interval within minutes, unless it seems partitioned",
  ({ settings }) => Effect.forEach([1, 2, 3], (seed) => assertBacksOff(settings, 25, seed))
)
