/** Gossip along a topology. */
import { it } from "@effect/vitest"
import { assertAllLearn, cases } from "./Neighbours.ts"

it.live.each(cases)(
  "25 nodes that send only to neighbours know every value: topology $topology, profile $profile",
  (options) => assertAllLearn(options, 25, 5000)
)
