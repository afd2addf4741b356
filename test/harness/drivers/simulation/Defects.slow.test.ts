/**
 * The real program under all faults, with every profile.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Node from "../../../../src/cli/node/Node.ts"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../../src/harness/drivers/simulation/Simulation.ts"
import { losslessProfiles } from "../../../node/gossip/Profiles.ts"

describe("a run of the real program under all faults", () => {
  const runs = losslessProfiles.flatMap((profile) => [1, 2, 3].map((seed) => ({ profile, seed })))

  it.live.each(runs)(
    "the program has no defects under all faults with profile $profile and seed $seed",
    ({ profile, seed }) =>
      Effect.gen(function* () {
        const { verdict } = yield* Simulation.simulate({
          scenario: {
            ...Scenario.defaults,
            node_count: 7,
            rate: 60,
            time_limit: 6000,
            quiet: 2000,
            latency: 20,
            latency_dist: "exponential",
            nemesis: Scenario.faults,
            nemesis_interval: 500,
            seed
          },
          parts: Node.parts({ profile, settings: {}, peers: "all" })
        })
        assert.deepStrictEqual(verdict.defects, [])
        assert.isAbove(verdict.set.stable_count, 10)
      })
  )
})
