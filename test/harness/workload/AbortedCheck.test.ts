/** A program may call a workload's `check` itself, on the history of a run that was aborted. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../src/harness/drivers/simulation/Simulation.ts"
import { broadcast } from "../../../src/harness/workload/Broadcast.ts"
import { Gossip } from "../../../src/node/api/Gossip.ts"

it.effect("check calls no value lost that was on its way at the abort, unless the history hides the abort", () =>
  Effect.gen(function* () {
    let inFlight = 0
    for (const max_messages of [200, 260, 320]) {
      const scenario = { ...Scenario.defaults, rate: 30, latency: 100, max_messages }
      const { history, verdict } = yield* Simulation.simulate({ scenario, parts: Gossip.layer })
      const judgement = broadcast.check(history)
      assert.deepInclude(judgement, { findings: [], complete: false, convergence_checked: false, set: verdict.set })
      inFlight += broadcast.check({ ...history, isAbortedEarly: false }).set.lost_count
    }
    assert.isAbove(inFlight, 0)
  })
)
