/**
 * The user's view: a ten-line test runs a custom counter and a custom workload under every fault.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../../src/harness/drivers/simulation/Simulation.ts"
import { counter, counting, scenario } from "./OwnCounter.ts"

const survivable = Scenario.faults.filter((fault) => fault !== "amnesia")

describe("a custom counter and workload", () => {
  it.live.each([
    ...survivable.map((fault) => ({ what: fault, nemesis: [fault] })),
    { what: "all of these together", nemesis: survivable }
  ])("a custom counter passes its workload under $what", ({ nemesis }) =>
    Effect.gen(function* () {
      const { verdict } = yield* Simulation.simulate({
        scenario: { ...scenario, nemesis },
        parts: counter,
        workload: counting
      })
      assert.deepStrictEqual([verdict.valid, verdict.complete, verdict.problems], [true, true, []])
      assert.isAbove(verdict.figures["acknowledged"] ?? 0, 50)
    })
  )
})
