/**
 * CPU starvation: each node runs for a few ms, and is then descheduled for about a second.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import type * as Random from "effect/Random"
import * as Node from "../../../../src/cli/node/Node.ts"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../../src/harness/drivers/simulation/Simulation.ts"
import { Fault } from "../../../../src/harness/history/History.ts"
import { losslessProfiles } from "../../../node/gossip/Profiles.ts"

const scenario: Scenario.Scenario = {
  ...Scenario.defaults,
  time_limit: 20_000,
  latency: 100,
  nemesis: ["partition"],
  nemesis_interval: 4000,
  // Long enough for every node to answer the final read.
  request_timeout: 60_000
}

/** The mean time for which a node runs, and for which it is then descheduled. */
const runningMs = 20
const descheduledMs = 1000

const exponential = (mean: number, random: Random.Random) => -Math.log(1 - random.nextDoubleUnsafe()) * mean

/** The periods in which this node is descheduled, as pause faults. */
const pauses = (node: string, random: Random.Random): ReadonlyArray<Scenario.TimedFault> => {
  const found: Array<Scenario.TimedFault> = []
  const end = scenario.time_limit + scenario.quiet
  for (let from = exponential(runningMs, random); from < end;) {
    const to = from + exponential(descheduledMs, random)
    found.push({ from, to, fault: Fault.Pause({ nodes: [node] }) })
    from = to + exponential(runningMs, random)
  }
  return found
}

it.live.each(losslessProfiles)("starved nodes lose nothing, even with partitions: profile %s", (profile) =>
  Effect.gen(function* () {
    for (let seed = 1; seed <= 10; seed++) {
      const random = yield* Scenario.chance(seed, "starvation")
      const faults = Scenario.nodeIds(scenario.node_count).flatMap((node) => pauses(node, random))
      const { verdict } = yield* Simulation.simulate({
        scenario: { ...scenario, faults, seed },
        parts: Node.parts({ profile, settings: {}, peers: "all" })
      })
      assert.deepStrictEqual([verdict.problems, verdict.valid, verdict.complete], [[], true, true], `seed ${seed}`)
    }
  })
)
