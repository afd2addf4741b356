/** The state of a node is an immutable value, in many random runs. */
import { describe, it } from "@effect/vitest"
import { assertRepeatable, Run } from "./RandomRuns.ts"

describe("a step that is taken again", () => {
  it.effect.prop(
    "in 120 random runs, stepping again from any saved state gives the same outputs and states",
    Run.fields,
    (run) => assertRepeatable(run),
    { arbitrary: { runs: 120, seed: 1 } }
  )
})
