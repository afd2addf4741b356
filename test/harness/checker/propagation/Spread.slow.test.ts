/**
 * Simulated runs obey the laws of epidemics.
 *
 * In a large cluster, infect-and-die gossip with fanout K reaches the share z of the nodes that solves z = 1 − e^(−Kz). The
 * values of a run are nearly independent, so a mean over V of them is within three standard errors, 3 · s/√V, of the law,
 * where s is taken from the sample.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../../src/harness/drivers/simulation/Simulation.ts"
import { infectAndDie } from "../../drivers/simulation/Programs.ts"

interface Sample {
  readonly shares: ReadonlyArray<number>
  readonly mean: number
  readonly standardError: number
  readonly perValue: number
}

/** The coverage of values under infect-and-die gossip. */
const sample = Effect.fnUntraced(function* (fanout: number, scenario: Partial<Scenario.Scenario>) {
  const all: Scenario.Scenario = { ...Scenario.defaults, latency: 10, topology: "line", ...scenario }
  const { courses, verdict } = yield* Simulation.simulate({ scenario: all, parts: infectAndDie(fanout) })
  const shares = [...courses.byKey.values()].map(({ lessons }) => lessons.size / all.node_count)
  const mean = shares.reduce((sum, share) => sum + share, 0) / shares.length
  const variance = shares.reduce((sum, share) => sum + (share - mean) ** 2, 0) / (shares.length - 1)
  const result: Sample = {
    shares,
    mean,
    standardError: Math.sqrt(variance / shares.length),
    perValue: (verdict.by_type["gossip"] ?? 0) / shares.length
  }
  return result
})

describe("the laws of infect-and-die gossip", () => {
  it.live.each([
    { fanout: 2, covered: 0.846 },
    { fanout: 3, covered: 0.961 },
    { fanout: 4, covered: 0.989 },
    { fanout: 5, covered: 0.997 }
  ])("with fanout $fanout a value reaches the share $covered of 25 nodes, each of which forwards it once", (law) =>
    Effect.gen(function* () {
      const result = yield* sample(law.fanout, { node_count: 25, rate: 30, time_limit: 20_000, seed: law.fanout })
      const { mean, perValue, shares, standardError } = result
      assert.isAbove(shares.length, 250)
      // The law itself is given to three digits.
      assert.approximately(mean, law.covered, 3 * standardError + 0.0005)
      assert.isBelow(standardError, 0.007)
      assert.approximately(perValue, law.fanout * mean * 25, 1e-9)
    })
  )

  it.live("with fanout 2 a value reaches the share 0.7968 of 1000 nodes, the fixed point", () =>
    Effect.gen(function* () {
      const { mean, perValue, shares, standardError } = yield* sample(2, {
        node_count: 1000,
        rate: 20,
        time_limit: 1000
      })
      assert.isAtLeast(shares.length, 8)
      // With finitely many nodes the fixed point is off by less than 1/n.
      assert.approximately(mean, 0.7968, 3 * standardError + 0.001)
      assert.isBelow(standardError, 0.01)
      assert.approximately(perValue, 2 * 0.7968 * 1000, 6 * standardError * 1000 + 2)
    })
  )
})
