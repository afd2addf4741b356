/** Gossip converges after random faults. */
import { it } from "@effect/vitest"
import * as Schema from "effect/Schema"
import { assertConverges } from "./AfterFaults.ts"

it.effect.prop(
  "once messages are no longer lost, all nodes converge, and then send only comparisons",
  { seed: Schema.Int },
  ({ seed }) => assertConverges(seed),
  { arbitrary: { runs: 12, seed: 1 } }
)
