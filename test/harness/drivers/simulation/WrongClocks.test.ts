/**
 * The fault `clock` finds programs that wait by the machine's clock, which somebody may set.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Component from "../../../../src/node/Component.ts"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../../src/harness/drivers/simulation/Simulation.ts"
import { sharedSet } from "./Programs.ts"

const right = sharedSet(200)

/** The same, except that it names the time of its next tick by the machine's clock. */
const wrong: typeof right = {
  ...right,
  step: (state, input, env) => right.step(state, input, { ...env, now: env.wall ?? env.now })
}

/** How many of 10 runs with the usual wrong clocks are not valid and complete. */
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
  it.live("usual runs with wrong clocks find a component that waits by the machine's clock", () =>
    Effect.gen(function* () {
      assert.isAbove(yield* failures(wrong), 3)
    })
  )

  it.live("usual runs with wrong clocks find nothing wrong with a component that waits by the time of the node", () =>
    Effect.gen(function* () {
      assert.strictEqual(yield* failures(right), 0)
    })
  )
})
