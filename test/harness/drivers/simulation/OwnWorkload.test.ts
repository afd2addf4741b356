/**
 * The user's view of a custom workload: its verdict, its optional parts, and a mistake in its generator.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { Fault } from "../../../../src/harness/history/History.ts"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../../src/harness/drivers/simulation/Simulation.ts"
import * as Workload from "../../../../src/harness/workload/Workload.ts"
import { Add, AddOk, counter, counting, scenario } from "./OwnCounter.ts"

describe("a custom counter and workload", () => {
  it.live("a custom counter fails its workload when all nodes get amnesia", () =>
    Effect.gen(function* () {
      const faults = [{ from: 5000, to: 6000, fault: Fault.Amnesia({ nodes: Scenario.nodeIds(5) }) }]
      const { verdict } = yield* Simulation.simulate({
        scenario: { ...scenario, faults },
        parts: counter,
        workload: counting
      })
      assert.strictEqual(verdict.valid, false)
      assert.isTrue(verdict.complete)
      assert.lengthOf(verdict.shown, 5)
      assert.match(verdict.problems[0] ?? "", /^a node shows \d+ instead of \d+ to \d+$/)
    })
  )

  it.live("a workload runs without a topology or final requests, and ends when every client is idle", () =>
    Effect.gen(function* () {
      const { history, verdict } = yield* Simulation.simulate({
        scenario: { ...scenario, quiet: 0, nemesis: ["pause"], nemesis_interval: 8000 },
        parts: counter,
        workload: { ...counting, final: undefined }
      })
      assert.isFalse(history.transmissions.some(({ type }) => type === "topology"))
      assert.isFalse(history.operations.some(({ final }) => final))
      assert.strictEqual(
        history.transmissions.filter(({ type }) => type === "add" || type === "read").length,
        verdict.ops
      )
    })
  )

  it.live("a workload whose generator ends is named in the error", () =>
    Effect.gen(function* () {
      const workload = Workload.make({
        name: "short",
        calls: [Workload.update(Add, AddOk)],
        // @ts-expect-error -- a generator of requests never returns
        requests: function* () {
          yield { type: "add", delta: 1 }
        },
        check: () => ({ valid: true, complete: true, problems: [], figures: {} })
      })
      const died = yield* Simulation.simulate({ scenario, parts: counter, workload }).pipe(
        Effect.as("no error"),
        Effect.catchDefect((defect) => Effect.succeed(String(defect)))
      )
      assert.match(died, /the workload short ran out of requests: its generator must go on for ever/)
    })
  )
})
