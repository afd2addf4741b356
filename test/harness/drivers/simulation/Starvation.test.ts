/**
 * Nodes on a machine that is far too busy: each runs for some ms, and then not for about a second.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import type * as Random from "effect/Random"
import * as Node from "../../../../src/cli/Node.ts"
import * as Settings from "../../../../src/gossip/Settings.ts"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../../src/harness/drivers/simulation/Simulation.ts"
import { Fault } from "../../../../src/harness/history/History.ts"

const scenario: Scenario.Scenario = {
  ...Scenario.defaults,
  time_limit: 20_000,
  latency: 100,
  nemesis: ["partition"],
  nemesis_interval: 4000,
  // Every node has time to answer the last read.
  request_timeout: 60_000
}

/** How long a node runs in the mean until it has to wait, and how long it waits, in ms. */
const [running, waiting] = [20, 1000]

const around = (mean: number, random: Random.Random) => -Math.log(1 - random.nextDoubleUnsafe()) * mean

/** All the time for which this node has to wait, as pauses. */
const pauses = (node: string, random: Random.Random): ReadonlyArray<Scenario.TimedFault> => {
  const found: Array<Scenario.TimedFault> = []
  const end = scenario.time_limit + scenario.quiet
  for (let from = around(running, random); from < end;) {
    const to = from + around(waiting, random)
    found.push({ from, to, fault: Fault.Pause({ nodes: [node] }) })
    from = to + around(running, random)
  }
  return found
}

it.live.each(Settings.profileNames)(
  "nodes that hardly ever run lose nothing, though partitions come and go: profile %s",
  (profile) =>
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
