/**
 * The fault `clock` catches programs that schedule by the wall clock, which can jump.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Component from "../../../../src/node/runtime/parts/Component.ts"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../../src/harness/drivers/simulation/Simulation.ts"
import { sharedSet } from "./Programs.ts"

const right = sharedSet(200)

/** The same component, except that it schedules its next tick by the wall clock. */
const wrong: typeof right = {
  ...right,
  step: (state, input, env) => right.step(state, input, { ...env, now: env.wall ?? env.now })
}

/** How many of 10 runs with default clock faults are invalid or incomplete. */
const failures = (component: typeof right) =>
  Effect.gen(function* () {
    let count = 0
    for (let seed = 1; seed <= 10; seed++) {
      const scenario: Scenario.Scenario = { ...Scenario.defaults, nemesis: ["clock"], seed }
      const { verdict } = yield* Simulation.simulate({ scenario, parts: Component.layer(component) })
      if (verdict.valid !== true || !verdict.complete) count++
    }
    return count
  })

describe("the fault clock", () => {
  it.live("default clock faults catch a component that schedules by the wall clock", () =>
    Effect.gen(function* () {
      assert.isAbove(yield* failures(wrong), 3)
    })
  )

  it.live("default clock faults do not affect a component that schedules by monotonic time", () =>
    Effect.gen(function* () {
      assert.strictEqual(yield* failures(right), 0)
    })
  )
})
