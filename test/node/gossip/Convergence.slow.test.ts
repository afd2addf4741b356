/** Gossip converges after random faults. */
import { it } from "@effect/vitest"
import * as Schema from "effect/Schema"
import { assertConverges } from "./AfterFaults.ts"

it.effect.prop(
  "150 random clusters converge after random faults, and then send only comparisons",
  { seed: Schema.Int },
  ({ seed }) => assertConverges(seed),
  { arbitrary: { runs: 150, seed: 1 } }
)
