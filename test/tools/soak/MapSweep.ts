/**
 * Random runs of the map workload. A seed draws the cluster, its settings and a subset of the faults (swarm testing: Groce et al. 2012). Some
 * promises only bind while the network is calm, which it never is under all faults at once.
 */
import * as Effect from "effect/Effect"
import { reproCommand } from "../../../src/cli/commands/Simulate.ts"
import { executablePath } from "../../../src/cli/Process.ts"
import type * as Parts from "../../../src/node/api/Parts.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import { brokerKinds } from "../../../src/harness/faults/Fault.ts"
import { shuffle } from "../../../src/harness/faults/Sampling.ts"
import * as Programs from "../../../src/harness/programs/Programs.ts"
import { losslessProfiles } from "../../node/gossip/Profiles.ts"

const executable = "dist/maelstrom-gossip.cjs"

/** The run of a seed. */
export const draw = Effect.fnUntraced(function* (seed: number) {
  const random = yield* Scenario.chance(seed, "map sweep")
  const pick = <const A>(first: A, ...others: ReadonlyArray<A>): A => shuffle(random, [first, ...others])[0] ?? first
  const publish = pick(true, true, true, false)
  const share = pick(0.05, 0.1, 0.1, 0.2, 0.4, 1)
  const nemesis = Scenario.allFaults.filter(
    (fault) => random.nextDoubleUnsafe() < share && (publish || !brokerKinds.some((kind) => kind === fault))
  )
  const seconds = pick(4, 10, 20, 40)
  const scenario: Scenario.Scenario = {
    ...Scenario.defaults,
    ...(publish && { publish, random_names: true }),
    seed,
    nemesis,
    // From five nodes on, not every node watches every other.
    node_count: pick(1, 2, 2, 2, 3, 3, 3, 4, 5, 7, 7, 10, 15),
    rate: Math.ceil(pick(40, 100, 100, 200, 500) / seconds),
    time_limit: 1000 * seconds,
    nemesis_interval: pick(300, 1500, 4000, 8000, 15_000),
    latency: pick(0, 5, 50, 200),
    latency_dist: pick(...Scenario.latencyDistributions),
    network: pick(...Scenario.networks),
    loss_rate: pick(0.1, 0.3, 0.7),
    clock_skew: pick(0, 0, 50, 20_000),
    clock_offset: pick(5000, Scenario.defaults.clock_offset, 86_400_000),
    sync_time: pick(0, 4, 4, 40)
  }
  const profile = publish ? "default" : pick(...losslessProfiles)
  // With so few values in a message, even a small pull takes many pages.
  const settings = pick({}, { message_values: 2 }, { message_values: 8 })
  const node: Parts.Options = { profile, settings, peers: "all", ...(publish && { publish }) }
  // A state that lasts for a second or two, as after a partition, shows only if reads are frequent.
  const isBusy = random.nextDoubleUnsafe() < 0.1
  const timeout = publish ? pick({}, {}, {}, {}, { failure_timeout: 15_000 }, { failure_timeout: 60_000 }) : {}
  return { scenario: { ...scenario, ...timeout, ...(isBusy && { rate: Math.max(scenario.rate, 100) }) }, node }
})

/** Runs a seed, and returns its problems followed by the command that repeats it; nothing if it passes. */
export const failuresOf = Effect.fnUntraced(function* (seed: number) {
  const { node, scenario } = yield* draw(seed)
  const { verdict } = yield* Programs.simulate("map", scenario, node)
  return verdict.valid === true && verdict.complete
    ? []
    : [...verdict.problems.slice(0, 3), reproCommand(scenario, node, "map").replace(executablePath(), executable)]
})
