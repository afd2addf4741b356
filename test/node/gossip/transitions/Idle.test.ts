/** An idle cluster costs almost nothing. */
import { it } from "@effect/vitest"
import { assertBacksOff, ways } from "./IdleCluster.ts"

it.live.each(ways)(
  "with $how, each of 8 idle nodes backs off to the longest interval within minutes, unless it seems partitioned",
  ({ settings }) => assertBacksOff(settings, 8, 1)
)
