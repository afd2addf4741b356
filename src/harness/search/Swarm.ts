/**
 * Swarm testing (Groce et al., 2012): each seed draws its own size, load, network and subset of the faults. Faults mask each
 * other, and most bugs need a short run that is dense in one of them, so varied runs find more than equal ones.
 */
import type * as Random from "effect/Random"
import * as Scenario from "../drivers/Scenario.ts"
import type * as Faults from "../faults/Fault.ts"
import { randomInt, shuffle } from "../faults/Sampling.ts"
import { KeyedRng } from "../world/Rng.ts"

/** The settings of a scenario, without its faults and seed. */
export type Settings = Partial<Omit<typeof Scenario.Scenario.Type, "nemesis" | "seed">>

/** The scenarios that a search draws from. */
export interface Space<Kind extends Faults.Kind> {
  /** The kinds of fault that the nodes must survive. */
  readonly nemesis: ReadonlyArray<Kind>
  /** Settings that are the same in all runs. */
  readonly fixed: Settings
  /** The seed of the first run. */
  readonly seed: number
}

const pick = <const A>(random: Random.Random, values: readonly [A, ...Array<A>]): A =>
  values[randomInt(random, values.length)] ?? values[0]

const logUniform = (random: Random.Random, minimum: number, maximum: number): number =>
  Math.round(minimum * (maximum / minimum) ** random.nextDoubleUnsafe())

/** The kinds of run, each as often as it is drawn. */
const shapes = ["light", "light", "light", "burst", "burst", "long", "busy", "busy"] as const
type Shape = (typeof shapes)[number]

/** What a kind of run prescribes. The other settings are drawn alike for all. */
const drawShape = (random: Random.Random, shape: Shape): Settings & Pick<Scenario.Scenario, "rate" | "time_limit"> => {
  switch (shape) {
    case "light": {
      const seconds = logUniform(random, 1, 30)
      return { time_limit: 1000 * seconds, rate: Math.ceil(logUniform(random, 10, 300) / seconds) }
    }
    // For requests that must meet within a millisecond.
    case "burst":
      return { time_limit: logUniform(random, 200, 1000), rate: logUniform(random, 200, 1000) }
    // For faults that must outlast a lease, a timeout or all retries.
    case "long":
      return {
        time_limit: 60_000,
        rate: pick(random, [2, 5, 10]),
        nemesis_interval: pick(random, [3000, 6000, 15_000])
      }
    // For bugs that need much state, or a rare coincidence of messages.
    case "busy":
      return {
        time_limit: 20_000,
        rate: 50,
        node_count: pick(random, [3, 5]),
        latency: pick(random, [5, 20, 50]),
        latency_dist: "exponential"
      }
  }
}

const drawFaults = <Kind>(random: Random.Random, kinds: ReadonlyArray<Kind>, shape: Shape): ReadonlyArray<Kind> => {
  const half = Math.ceil(kinds.length / 2)
  // A busy run costs several others, so it is not spent on a single kind.
  const count =
    shape === "busy"
      ? pick(random, [half, kinds.length])
      : pick(random, [1, 2, randomInt(random, kinds.length + 1), half, kinds.length])
  return shuffle(random, kinds).slice(0, count)
}

const drawSettings = (random: Random.Random, shape: Shape, fixed: Settings) => {
  const given = { node_count: pick(random, [1, 2, 2, 3, 3, 3, 3, 4, 5, 5]), ...drawShape(random, shape), ...fixed }
  return {
    concurrency: given.node_count * pick(random, [1, 2, 2, 4]),
    latency: pick(random, [0, 1, 5, 10, 20, 50, 100]),
    latency_dist: pick(random, Scenario.latencyDistributions),
    topology: pick(random, Scenario.topologies),
    scatter: pick(random, [0, Scenario.defaults.scatter]),
    nemesis_interval: Math.max(1, given.time_limit / pick(random, [2, 4, 8, 16])),
    loss_rate: pick(random, [0.05, 0.3, 0.7]),
    duplicate_rate: pick(random, [0.1, 0.5, 1]),
    reorder_jitter: pick(random, [10, 100, 1000]),
    clock_offset: pick(random, [10_000, Scenario.defaults.clock_offset]),
    sync_time: pick(random, [Scenario.defaults.sync_time, 40]),
    allow_inconclusive: true,
    ...given
  }
}

/**
 * The first run has no faults, and Maelstrom's own verdict: every type of request must succeed. The other runs cannot demand
 * that, so they would let a node pass that answers nothing.
 */
const baselineSettings = (fixed: Settings) => {
  const { node_count = 3, rate, time_limit } = fixed
  const allow_inconclusive = rate !== undefined || time_limit !== undefined
  return { node_count, concurrency: 2 * node_count, rate: 15, time_limit: 10_000, allow_inconclusive, ...fixed }
}

/** For each pair of nodes, this allows ten messages per request, and a timer of 5 ms. */
const messageLimit = ({ node_count, quiet, rate, time_limit }: Omit<Scenario.Scenario, "nemesis">): number =>
  Math.min(1e9, Math.ceil(20_000 + node_count ** 2 * ((10 * rate * time_limit) / 1000 + (time_limit + quiet) / 5)))

/** The scenario of the run with this index, from 0. */
export const draw = <Kind extends Faults.Kind>(
  { fixed, nemesis, seed: firstSeed }: Space<Kind>,
  index: number
): Omit<Scenario.Scenario, "nemesis"> & { readonly nemesis: ReadonlyArray<Kind> } => {
  const seed = firstSeed + index
  const random = new KeyedRng(seed, "swarm")
  const shape = pick(random, shapes)
  const scenario = {
    ...Scenario.defaults,
    // A paused node answers late through no fault of its own.
    allow_late_replies: true,
    ...(index === 0 ? baselineSettings(fixed) : drawSettings(random, shape, fixed)),
    nemesis: index === 0 ? [] : drawFaults(random, [...new Set(nemesis)], shape),
    seed
  }
  return { max_messages: messageLimit(scenario), ...scenario }
}
