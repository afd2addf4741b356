/**
 * The example node with rounds, beside the model of `spread`.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { parts, roundMs } from "../../docs/examples/rounds.ts"
import * as Scenario from "../../src/harness/drivers/Scenario.ts"
import { simulate } from "../../src/harness/drivers/simulation/Simulation.ts"
import { spread } from "../../src/harness/epidemic/Epidemic.ts"

it.effect("a cluster of the example rounds needs as many rounds as spread says for push-pull", () =>
  Effect.gen(function* () {
    const network = { node_count: 16, latency: 20 }
    const scenario = { ...Scenario.defaults, ...network, network: "ideal", rate: 10, time_limit: 30_000 } as const
    const { courses, verdict } = yield* simulate({ scenario: { ...scenario, quiet: 3000 }, parts })
    assert.deepInclude(verdict, { valid: true, complete: true })
    // A value is active from the round after its arrival, at its first node as at its last.
    const rounds = Array.from(courses.byKey.values(), ({ lessons, start }) => {
      const lastMs = Math.max(...lessons.values().map(({ at }) => at))
      return Math.floor(lastMs / roundMs) - Math.floor(start / roundMs)
    })
    const { figures } = yield* spread({ ...network, mode: "push-pull", fanout: 1, round_ms: roundMs, values: 3000 })
    const mean = rounds.reduce((sum, count) => sum + count) / rounds.length
    assert.isAbove(rounds.length, 100)
    assert.closeTo(mean, figures["last_round"]?.mean ?? NaN, 0.2)
  })
)
