/**
 * A run that counts the messages outside its frontier gives the results of a run that draws them all.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { Cluster } from "../../../src/harness/epidemic/Cluster.ts"
import type { Options, Outcome } from "../../../src/harness/epidemic/Epidemic.ts"
import * as Figures from "../../../src/harness/epidemic/Figures.ts"
import { resolve } from "../../../src/harness/epidemic/Validation.ts"

/** Fails if the run takes more than 20 slices of a million events. */
const run = Effect.fnUntraced(function* (options: Options, eventsBeforeFrontier: number) {
  const cluster = new Cluster(yield* resolve(options), undefined, eventsBeforeFrontier)
  const outcomes: Array<Outcome> = []
  for (let count = 0; count < 20; count++) {
    const slice = cluster.advance()
    outcomes.push(...slice.outcomes)
    if (slice.progress === 1) return outcomes
  }
  return assert.fail("the run has not ended")
})

const modes = ["push", "pull", "push-pull"] as const

const oneWayCycle = Object.fromEntries(Array.from({ length: 30 }, (_, node) => [node, [(node + 1) % 30]]))

it.effect.each(modes)("if every node sends to all its peers, %s has the same outcome whenever it turns", (mode) =>
  Effect.gen(function* () {
    for (const topology of ["total", "line", "grid", oneWayCycle] as const) {
      for (const more of [{}, { rounds: 1, latency: 900 }, { rounds: 40, latency: 300 }, { rounds: 9, loss: 1 }]) {
        const options = { mode, topology, node_count: 30, fanout: 30, values: 1, ...more }
        const drawn = yield* run(options, Infinity)
        assert.deepStrictEqual([yield* run(options, 0), yield* run(options, 500)], [drawn, drawn])
      }
    }
  })
)

it.effect.each(modes)("with loss, dead nodes and a fractional K, %s has the same means with a frontier", (mode) =>
  Effect.gen(function* () {
    const faults = { fanout: 1.4, loss: 0.2, dead: 0.2, latency: 300, latency_dist: "exponential" } as const
    for (const topology of ["total", "grid"] as const) {
      const options = { mode, topology, node_count: 25, values: 1000, rounds: 4, ...faults }
      const drawn = Figures.measure(yield* run(options, Infinity))
      const counted = Figures.measure(yield* run(options, 0))
      for (const key of ["coverage", "messages_per_node", "last_round"]) {
        const standardError = Math.hypot(drawn[key]?.standardError ?? 0, counted[key]?.standardError ?? 0)
        assert.closeTo(counted[key]?.mean ?? NaN, drawn[key]?.mean ?? NaN, 4 * standardError, `${topology}, ${key}`)
      }
    }
  })
)

it.effect.each<Options>([
  { mode: "push", rounds: 1_000_000, fanout: 1.5, dead: 0.1 },
  { mode: "push-pull", rounds: 1_000_000, topology: "grid", dead: 0.5 },
  { mode: "pull", rounds: 1_000_000, loss: 1 },
  { mode: "pull", rounds: 1_000_000, fanout: 0 },
  { mode: "pull", node_count: 10, round_ms: 1, latency: 86_400_000 },
  { mode: "pull", node_count: 20_000, topology: "line" },
  { mode: "push", node_count: 20_000, topology: "line", rounds: 1_000_000 }
])("%j sends its values in a few million events", (options) =>
  Effect.map(run({ ...options, values: 2 }, 100_000), (outcomes) => assert.lengthOf(outcomes, 2))
)
