/**
 * Swarm testing (Groce et al., 2012): each run gets a random size, load, network and subset of the faults. One fault
 * can hide the effect of another, and most bugs need a short run with many faults of one kind. So varied runs find more
 * bugs than runs that all have the same settings.
 *
 * The first runs are small, and later ones may be larger: most bugs show in a small run, which is cheap to make and to
 * shrink.
 */
import * as Arr from "effect/Array"
import type * as Random from "effect/Random"
import { defaultPatienceMs } from "../drivers/Epilogue.ts"
import * as Scenario from "../drivers/Scenario.ts"
import * as Faults from "../faults/Fault.ts"
import { logUniformInt, randomInt, shuffle } from "../faults/Sampling.ts"
import { KeyedRng } from "../world/Rng.ts"
import * as Schedules from "./Schedules.ts"

/** The settings of a scenario, without its faults and seed. */
export type Settings = Partial<Omit<typeof Scenario.Scenario.Type, "nemesis" | "seed">>

/** The scenarios that a search draws from. */
export interface Space<Kind extends Faults.Kind> {
  /** The name of the workload. Some workloads have shapes of their own. Default: only the shapes of all workloads. */
  readonly workload?: string
  /** The kinds of fault that the nodes must survive. */
  readonly nemesis: ReadonlyArray<Kind>
  /** Settings that are the same in all runs. */
  readonly fixed: Settings
  /** The seed of the first run. */
  readonly seed: number
  /** A fixed number of clients for each node. Default: `fixed.concurrency` in total, or else a random number. */
  readonly clientsPerNode?: number | undefined
}

const pick = <const A>(random: Random.Random, values: readonly [A, ...Array<A>]): A =>
  values[randomInt(random, values.length)] ?? values[0]

/** The shapes (kinds of run) to choose from. A shape that is listed twice is twice as likely. */
const shapes = ["light", "light", "overlap", "burst", "burst", "long", "busy", "busy", "quorum", "quorum"] as const
type Shape = (typeof shapes)[number] | "ring" | "sick" | "churn" | "bridge" | "wide"

/** With a simulated NATS broker, runs cycle through these shapes. `undefined` stands for a random one of `shapes`. */
const brokerShapes: ReadonlyArray<Shape | undefined> = [undefined, "ring", "sick", "ring"]

type ShapeSettings = Settings & Pick<Scenario.Scenario, "rate" | "time_limit">

/** The duration of the longest shapes, and of `test`. */
const longestMs = 60_000

/**
 * The settings of a run with a fault about every election. The election timeout is unknown, so the interval between
 * faults comes from a wide range, and the load and the duration follow from that interval.
 *
 * The load is only a few requests per interval. A request that a new leader replicates repairs the logs of its
 * followers. Figure 8 of the Raft paper needs leaders that lose their majority before that happens.
 */
const drawElections = (random: Random.Random, fixed: Settings): ShapeSettings => {
  // If the user has fixed a longer duration, the intervals grow with it, so that the number of faults stays bounded.
  const stretch = Math.max(1, (fixed.time_limit ?? 0) / longestMs)
  const intervalMs = fixed.nemesis_interval ?? Math.ceil(stretch * logUniformInt(random, 300, 4000))
  // If followers refuse requests instead of forwarding them, it takes more requests to reach the leader as often.
  const requestsPerInterval = pick(random, [1.5, 2, 3])
  return {
    time_limit: fixed.time_limit ?? Math.min(longestMs, 50 * intervalMs),
    rate: (1000 * requestsPerInterval) / intervalMs,
    node_count: 3,
    latency: pick(random, [0, 5, 20]),
    nemesis_interval: intervalMs
  }
}

/** With the names n0 to n11, one name is a prefix of others. */
const wideNodeCount = 12

/** Chooses the settings that are specific to a shape. {@link drawSettings} chooses the other settings. */
const drawShape = (random: Random.Random, shape: Shape, fixed: Settings): ShapeSettings => {
  switch (shape) {
    case "light": {
      const seconds = logUniformInt(random, 1, 30)
      return { time_limit: 1000 * seconds, rate: Math.ceil(logUniformInt(random, 10, 300) / seconds) }
    }
    // For bugs that need a late or duplicated message to arrive between other requests. The delay is long enough for
    // several requests, but too short to cause a timeout.
    case "overlap":
      return {
        time_limit: 4000,
        rate: 50,
        node_count: pick(random, [2, 3]),
        latency: pick(random, [0, 5]),
        duplicate_rate: pick(random, [0.5, 1]),
        reorder_jitter: pick(random, [100, 300])
      }
    // For races between requests that arrive within a millisecond of each other.
    case "burst":
      return {
        time_limit: logUniformInt(random, 200, 1000),
        rate: logUniformInt(random, 200, 1000),
        latency: pick(random, [0, 1, 2, 5, 20])
      }
    // For faults that must outlast a lease, a timeout or all retries.
    case "long":
      return {
        time_limit: longestMs,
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
    // For membership bugs: clusters so large that not every node monitors every other, a random order of the names, and
    // faults that outlast the failure timeout.
    case "ring":
      return {
        time_limit: 40_000,
        rate: pick(random, [3, 10]),
        node_count: pick(random, [3, 4, 7, 10, 15]),
        nemesis_interval: pick(random, [3000, 10_000, 20_000]),
        random_names: true,
        ...pick(random, [{}, {}, { failure_timeout: 60_000 }])
      }
    // For availability bugs: one fault lasts to the end of the workload. A backlog builds up, or a second fault hits
    // while the first still keeps some nodes out of service.
    case "sick":
      return {
        time_limit: 40_000,
        rate: pick(random, [10, 25]),
        node_count: pick(random, [3, 4, 5]),
        nemesis_interval: 10_000
      }
    // For consensus: the smallest cluster whose minority has a peer to talk to, and time for several elections.
    case "quorum":
      return {
        time_limit: 30_000,
        rate: pick(random, [6, 10]),
        node_count: 5,
        latency: pick(random, [0, 5, 20]),
        // Most splits outlast an election by some seconds, in which both sides may serve clients.
        nemesis_interval: pick(random, [2000, 10_000, 10_000, 10_000])
      }
    // For consensus bugs that need several leaders in a row, or a restart during an election.
    case "churn":
    case "bridge":
      return drawElections(random, fixed)
    // For ids that join a name and a counter: "n1" + "11" equals "n11" + "1". Each node gets about 25 requests.
    case "wide": {
      const { rate = 100 } = fixed
      const time_limit = Math.min(longestMs, Math.ceil((1000 * 25 * wideNodeCount) / rate))
      return { time_limit, rate, node_count: wideNodeCount }
    }
  }
}

/** The limits on the duration and the requests of a run double after this many runs. */
const runsPerDoubling = 4

/** The number of small runs at the start of a search. Each lasts about 10 s at most, unless the duration is fixed. */
export const smallRuns = 2 * runsPerDoubling

/** Cuts a shape down to the size that the run with this index may have. */
const limitSize = (shape: Shape, settings: ShapeSettings, index: number): ShapeSettings => {
  const scale = 2 ** (index / runsPerDoubling)
  const maxRequests = 25 * scale
  const maxMs = 3000 * scale
  const { nemesis_interval, node_count, rate } = settings
  // To stay within `maxRequests`, shapes that need a long duration lower their rate. The other shapes end earlier.
  const keepsRate = !["long", "quorum", "ring", "sick"].includes(shape)
  const time_limit = Math.ceil(Math.min(settings.time_limit, maxMs, keepsRate ? (1000 * maxRequests) / rate : Infinity))
  return {
    ...settings,
    time_limit,
    rate: Math.min(rate, Math.ceil((1000 * maxRequests) / time_limit)),
    ...(node_count !== undefined && index < runsPerDoubling && { node_count: 3 }),
    ...(nemesis_interval !== undefined && { nemesis_interval: Math.min(nemesis_interval, time_limit / 2) })
  }
}

/** Lowers the rate of a run whose duration is fixed, so that it has about as many requests as were drawn for it. */
const spreadOver = (settings: ShapeSettings, fixedMs = settings.time_limit): ShapeSettings => ({
  ...settings,
  rate: Math.min(settings.rate, Math.ceil((settings.rate * settings.time_limit) / fixedMs))
})

/** The workloads that are usually served by a consensus protocol. */
const consensusWorkloads: ReadonlySet<string | undefined> = new Set(["lin-kv", "txn-list-append"])

const restartsAmong = <Kind extends Faults.Kind>(kinds: ReadonlyArray<Kind>): ReadonlyArray<Kind> =>
  kinds.filter((kind) => kind === "crash" || kind === "kill" || kind === "amnesia")

/**
 * The shape of a run, if its workload has a shape of its own for this index. These shapes need runs of nearly full
 * size, so they leave the early runs, which find most bugs, to the other shapes.
 */
const drawWorkloadShape = (random: Random.Random, space: Space<Faults.Kind>, index: number): Shape | undefined => {
  const { fixed, nemesis, workload } = space
  if (index < 2 * smallRuns) return undefined
  // Whatever the number of nodes: to explain a failure, `Conditions` draws the same run again with fewer nodes.
  if (workload === "unique-ids" && index % smallRuns === 0) return "wide"
  const hasMinority = (fixed.node_count ?? fixed.concurrency ?? Infinity) >= 3
  if (consensusWorkloads.has(workload) && index % 2 === 0 && hasMinority && nemesis.includes("partition")) {
    return restartsAmong(nemesis).length === 0 ? "churn" : pick(random, ["churn", "churn", "bridge"])
  }
  return undefined
}

/** Faults that drop nothing, so that they may last for a whole run without keeping the nodes from making progress. */
const lossless: ReadonlyArray<Faults.Kind> = ["duplicate", "reorder"]

/**
 * Families of similar faults, which are injected together. A fault of another family would often hide their effect: for
 * example, a message that is lost cannot arrive late.
 */
const families: ReadonlyArray<ReadonlyArray<Faults.Kind>> = [["partition", "one-way", "loss"], lossless]

const drawKinds = <Kind extends Faults.Kind>(
  random: Random.Random,
  kinds: ReadonlyArray<Kind>,
  shape: Shape
): ReadonlyArray<Kind> => {
  if (random.nextDoubleUnsafe() < 0.5) {
    // The faults of processes, disks and clocks are the last family.
    const present = Object.values(
      Arr.groupBy(kinds, (kind) => `family ${families.findIndex((family) => family.includes(kind))}`)
    )
    return present[randomInt(random, present.length)] ?? []
  }
  const half = Math.ceil(kinds.length / 2)
  // A busy run costs as much as several other runs, so it tests at least half of the kinds of fault.
  const count =
    shape === "busy"
      ? pick(random, [half, kinds.length])
      : pick(random, [1, 2, randomInt(random, kinds.length + 1), half, kinds.length])
  return shuffle(random, kinds).slice(0, count)
}

/** Chooses a run's faults among the allowed kinds: kinds to inject at random, and the timed faults of its shape. */
const drawFaults = <Kind extends Faults.Kind>(
  random: Random.Random,
  kinds: ReadonlyArray<Kind>,
  shape: Shape,
  settings: Omit<Scenario.Scenario, "nemesis">
): { readonly nemesis: ReadonlyArray<Kind>; readonly faults: ReadonlyArray<Scenario.TimedFault> } => {
  const nodes = Scenario.nodeIds(settings.node_count)
  if (shape === "quorum" && nodes.length > 2 && kinds.some((kind) => kind === "partition")) {
    // The splits get at most one other kind of fault beside them.
    const others = shuffle(random, kinds).filter((kind) => kind !== "partition")
    return {
      nemesis: others.slice(0, pick(random, [0, 1])),
      faults: Schedules.drawSplits(random, nodes, settings, { heals: true })
    }
  }
  if (shape === "churn") return { nemesis: [], faults: Schedules.drawSplits(random, nodes, settings, { heals: false }) }
  if (shape === "bridge") {
    const [restart] = shuffle(random, restartsAmong(kinds))
    return { nemesis: [], faults: restart === undefined ? [] : Schedules.drawBridge(random, nodes, settings, restart) }
  }
  if (shape === "sick") {
    const [lasting, ...others] = shuffle(random, kinds)
    const from = Math.floor(settings.time_limit / 10)
    const to = settings.time_limit
    const faults =
      lasting === undefined ? [] : [{ from, to, fault: Faults.draw(lasting, random, nodes, settings, from) }]
    return { nemesis: others.slice(0, pick(random, [0, 1, 1])), faults }
  }
  // A duplicate does harm only if it is also late, so `duplicate` and `reorder` last for the whole workload. Under the
  // nemesis they would overlap for only a quarter of the time.
  const steady = kinds
    .filter((kind) => shape === "overlap" && lossless.includes(kind))
    .map((kind) => ({ from: 0, to: settings.time_limit, fault: Faults.draw(kind, random, nodes, settings) }))
  return { nemesis: steady.length === 0 ? drawKinds(random, kinds, shape) : [], faults: steady }
}

/**
 * The choices for the number of clients per node. A node gets concurrent requests only if it has several clients. With
 * few clients, the workload lin-kv stays on one key for longer.
 */
const clientsPerNodeOf: Readonly<Record<Shape, readonly [number, ...Array<number>]>> = {
  light: [1, 2, 2, 4],
  long: [1, 2, 2, 4],
  overlap: [2, 4],
  burst: [2, 4, 8],
  busy: [2, 2, 4, 8],
  quorum: [1, 1, 2],
  ring: [1],
  sick: [2],
  churn: [2],
  bridge: [2],
  wide: [1]
}

const drawSettings = (random: Random.Random, shape: Shape, fixed: Settings, index: number) => {
  const drawnCount = pick(random, index < runsPerDoubling ? [2, 3] : [1, 2, 2, 3, 3, 3, 3, 4, 5, 5])
  const sized = {
    node_count: drawnCount,
    ...spreadOver(limitSize(shape, drawShape(random, shape, fixed), index), fixed.time_limit)
  }
  // Every node needs a client.
  const given = { ...sized, node_count: Math.min(sized.node_count, fixed.concurrency ?? Infinity), ...fixed }
  return {
    concurrency: given.node_count * pick(random, clientsPerNodeOf[shape]),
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

const baselineSize = { rate: 15, time_limit: 10_000 }

/** Whether a run has so few requests that correct nodes may well fail all those of one type. */
export const hasFewRequests = ({ rate, time_limit }: typeof baselineSize): boolean =>
  rate * time_limit < baselineSize.rate * baselineSize.time_limit

/**
 * The settings of the first run, which has no faults. As in Maelstrom, every type of request must succeed at least
 * once, unless the user's flags make the run too small for that.
 */
const baselineSettings = (fixed: Settings) => {
  const given = { node_count: Math.min(3, fixed.concurrency ?? 3), ...baselineSize, ...fixed }
  const allow_inconclusive = given.time_limit < baselineSize.time_limit || hasFewRequests(given)
  return { concurrency: 2 * given.node_count, allow_inconclusive, ...given }
}

/** Whether the run with this index has the settings that `test` would use. That holds for runs 4, 12, 20 and so on. */
export const usesTestDefaults = (index: number): boolean => index % smallRuns === runsPerDoubling - 1

/** The default settings of `test`, except that its duration of 60 s is shortened early in the search. */
const settingsOfTest = (fixed: Settings, index: number) => ({
  time_limit: limitSize("long", { rate: Scenario.defaults.rate, time_limit: longestMs }, index).time_limit,
  node_count: Math.min(Scenario.defaults.node_count, fixed.concurrency ?? Infinity),
  allow_inconclusive: true,
  ...fixed
})

/** The limit on a run's messages. For each pair of nodes, it allows ten messages per request and one every 5 ms. */
const messageLimit = (scenario: Omit<Scenario.Scenario, "nemesis">): number => {
  const { liveness_timeout = 0, node_count, quiet, rate, time_limit } = scenario
  const durationMs = time_limit + quiet + liveness_timeout
  return Math.min(1e9, Math.ceil(20_000 + node_count ** 2 * ((10 * rate * time_limit) / 1000 + durationMs / 5)))
}

/** The scenario of the run with this index, from 0. */
export const draw = <Kind extends Faults.Kind>(
  space: Space<Kind>,
  index: number
): Omit<Scenario.Scenario, "nemesis"> & { readonly nemesis: ReadonlyArray<Kind> } => {
  const { clientsPerNode, fixed, nemesis: allowed, seed: firstSeed } = space
  const seed = firstSeed + index
  const random = new KeyedRng(seed, "swarm")
  const brokerShape = fixed.publish === true ? brokerShapes[index % brokerShapes.length] : undefined
  const shape = brokerShape ?? drawWorkloadShape(random, space, index) ?? pick(random, shapes)
  const kinds = index === 0 ? [] : [...new Set(allowed)]
  const isLikeTest = usesTestDefaults(index)
  const settings = {
    ...Scenario.defaults,
    ...(index === 0
      ? baselineSettings(fixed)
      : isLikeTest
        ? settingsOfTest(fixed, index)
        : drawSettings(random, shape, fixed, index))
  }
  const patienceMs = defaultPatienceMs(settings)
  // Nodes must keep up with the load of `test`, as Maelstrom demands. With a load that the search has chosen, they get
  // extra time to converge.
  const mayBeLate = !isLikeTest && !(index === 0 && fixed.rate !== undefined)
  const scenario = {
    liveness_timeout: patienceMs,
    ...(mayBeLate && { convergence_timeout: patienceMs, allow_late_replies: true }),
    ...settings,
    ...(clientsPerNode !== undefined && { concurrency: clientsPerNode * settings.node_count }),
    ...(isLikeTest ? { nemesis: kinds } : drawFaults(random, kinds, shape, settings)),
    seed
  }
  return { max_messages: messageLimit(scenario), ...scenario }
}
