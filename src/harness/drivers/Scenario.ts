/**
 * What is simulated: the cluster, its network, its clients, what goes wrong, and the seed of all chance.
 *
 * Names and defaults are Maelstrom's where it has them. All times are in ms.
 *
 * @module
 * @since 0.1.0
 */
import type * as Effect from "effect/Effect"
import type * as Random from "effect/Random"
import * as Record from "effect/Record"
import * as Schema from "effect/Schema"
import type { Fault } from "../history/History.ts"
import * as Rng from "../world/Rng.ts"
import * as Faults from "../faults/Fault.ts"
import * as Latency from "../world/Latency.ts"
import * as NodeNames from "../world/NodeNames.ts"
import * as Topologies from "../world/Topology.ts"
import type { NodeId, Tagged } from "../../protocol/Message.ts"
import * as Range from "../../text/Range.ts"

/**
 * Faults that can be switched on and off while clients are at work.
 *
 * @category constants
 * @since 0.1.0
 */
export const faults = Faults.kinds
/**
 * One kind of fault.
 *
 * @category models
 * @since 0.1.0
 */
export type FaultKind = (typeof faults)[number]

/**
 * Shapes of the topology that clients suggest to the nodes.
 *
 * @category constants
 * @since 0.1.0
 */
export const topologies = Topologies.shapes
/**
 * One shape of the topology.
 *
 * @category models
 * @since 0.1.0
 */
export type Topology = Topologies.Shape

/**
 * How latencies are distributed around their mean.
 *
 * @category constants
 * @since 0.1.0
 */
export const latencyDistributions = Latency.distributions

/**
 * In Maelstrom's network each node has one inbox, in which a message holds up those behind it. The ideal network has no
 * inboxes: no message waits for another.
 *
 * @category constants
 * @since 0.1.0
 */
export const networks = ["maelstrom", "ideal"] as const

const share = Range.number(0, 1)
const time = Range.number(0, 86_400_000)

/**
 * The range of each number in a scenario.
 *
 * @category constants
 * @since 0.1.0
 */
export const ranges = {
  node_count: Range.integer(1, 10_000),
  rate: Range.number(0.001, 100_000),
  time_limit: time,
  latency: time,
  scatter: time,
  /** With an interval of 0, faults would go on and off for ever at the same moment. */
  nemesis_interval: Range.number(1, 86_400_000),
  loss_rate: share,
  duplicate_rate: share,
  timer_lateness: time,
  clock_skew: time,
  clock_offset: time,
  sync_time: time,
  // Further runs take the seeds that follow.
  seed: Range.integer(0, 9e15),
  request_timeout: time,
  quiet: time,
  availability: share
}
const numbers = Record.map(ranges, Range.schema)

/**
 * What determines a run, except two things: the program that the nodes execute, and faults at times of your choice.
 *
 * @category schemas
 * @since 0.1.0
 */
export const Scenario = Schema.Struct({
  /** How many nodes there are. */
  node_count: numbers.node_count,
  /** Client requests a second, in all. */
  rate: numbers.rate,
  /** How long clients work. */
  time_limit: numbers.time_limit,
  /** The mean latency between nodes. */
  latency: numbers.latency,
  latency_dist: Schema.Literals(latencyDistributions),
  /**
   * How long a node takes on the machine that all share when it writes to others, in the mean. Nodes take turns there, so what they
   * send at one moment scatters. Left out: no time at all. With an ideal network, each node has a machine of its own.
   */
  scatter: Schema.optionalKey(numbers.scatter),
  topology: Schema.Literals(topologies),
  /** The kinds of faults that chance switches on and off. As in Maelstrom, a kind that is named twice counts once. */
  nemesis: Schema.Array(Schema.Literals(faults)),
  /** The mean time for which a fault is on, and then off. */
  nemesis_interval: numbers.nemesis_interval,
  /** The share of messages that the fault `loss` loses. */
  loss_rate: numbers.loss_rate,
  /** The share of messages that the fault `duplicate` delivers twice. */
  duplicate_rate: numbers.duplicate_rate,
  network: Schema.Literals(networks),
  /**
   * Whether faults of the network (partitions, loss, duplication, reordering) affect messages from and to services. If so,
   * each service is beside a node that chance draws: whatever cuts that node off cuts the service off with it.
   */
  service_faults: Schema.Boolean,
  /**
   * Whether nodes are connected as by a broker: they are told who all nodes are, and may publish a message to all. Each copy of a publish has a
   * fate of its own, so a fault may keep it from some nodes only. Default: false.
   */
  publish: Schema.optionalKey(Schema.Boolean),
  /** How late a timer of a node wakes at most. Each is late by a time drawn uniformly from 0 to this. */
  timer_lateness: numbers.timer_lateness,
  /** How far the clock of a node is off throughout the run, at most. Each is fast or slow by a time drawn uniformly. */
  clock_skew: numbers.clock_skew,
  /** How far the fault `clock` puts a clock off at most, fast or slow. */
  clock_offset: numbers.clock_offset,
  /**
   * How long a disk takes to sync at most. Each sync takes a time drawn uniformly from 0 to this. Nodes have disks if the scenario lets
   * them crash. Left out: no time at all.
   */
  sync_time: Schema.optionalKey(numbers.sync_time),
  /** The seed of all chance. */
  seed: numbers.seed,
  /** How long a client waits for a reply. */
  request_timeout: numbers.request_timeout,
  /** How long clients rest before the last requests. */
  quiet: numbers.quiet,
  /** The share of requests that must succeed for the run to be valid. */
  availability: numbers.availability
})

/**
 * A fault at a time of your choice. Times in ms since clients begin.
 *
 * @category models
 * @since 0.1.0
 */
export interface TimedFault {
  readonly fault: Fault
  readonly from: number
  /** When it ends: after `from`, and at the end of the run at the latest. */
  readonly to: number
}

/**
 * A request at a time of your choice, in ms since clients begin. A client of its own makes it.
 *
 * @category models
 * @since 0.2.0
 */
export interface TimedRequest {
  readonly at: number
  readonly node: NodeId
  /** The body of the request; one that the workload knows. */
  readonly request: Tagged
}

/**
 * All that determines a run, apart from the program that the nodes execute.
 *
 * @example
 * ```ts
 * import * as assert from "node:assert/strict"
 * import * as Effect from "effect/Effect"
 * import { Gossip, History, Scenario, Simulation } from "maelstrom-gossip"
 *
 * // Three nodes, one of which is alone from the first second to the third.
 * const scenario: Scenario.Scenario = {
 *   ...Scenario.defaults,
 *   node_count: 3,
 *   latency: 50,
 *   faults: [{ from: 1000, to: 3000, fault: History.Fault.Partition({ groups: [["n0"], ["n1", "n2"]] }) }]
 * }
 *
 * const program = Effect.gen(function* () {
 *   const { verdict } = yield* Simulation.simulate({ scenario, parts: Gossip.Gossip.layer })
 *   assert.deepEqual([verdict.valid, verdict.complete], [true, true])
 * })
 *
 * await Effect.runPromise(program)
 * ```
 *
 * @category models
 * @since 0.1.0
 */
export interface Scenario extends Schema.Schema.Type<typeof Scenario> {
  /** Faults besides those that chance switches on and off. */
  readonly faults: ReadonlyArray<TimedFault>
  /** Requests besides those that chance draws. Left out: none. */
  readonly requests?: ReadonlyArray<TimedRequest>
}

/**
 * A scenario as reports tell it. Real processes may suffer faults that simulated ones cannot.
 *
 * @category models
 * @since 0.2.0
 */
export interface Told extends Omit<Scenario, "nemesis"> {
  readonly nemesis: ReadonlyArray<string>
}

/**
 * Maelstrom's defaults where it has them. Clocks go as wrong as in Jepsen. Timers are as late, and arrivals scatter as much, as
 * was measured under Maelstrom.
 *
 * @category constants
 * @since 0.1.0
 */
export const defaults: Scenario & { readonly scatter: number; readonly sync_time: number } = {
  node_count: 5,
  rate: 5,
  time_limit: 10_000,
  latency: 0,
  latency_dist: "constant",
  scatter: 0.9,
  topology: "grid",
  nemesis: [],
  faults: [],
  nemesis_interval: 10_000,
  loss_rate: 0.3,
  duplicate_rate: 0.3,
  network: "maelstrom",
  service_faults: false,
  timer_lateness: 1.2,
  clock_skew: 0,
  clock_offset: 2 ** 18,
  sync_time: 4,
  seed: 1,
  request_timeout: 5000,
  quiet: 10_000,
  availability: 0
}

/**
 * The names that Maelstrom gives so many nodes: n0, n1, …
 *
 * @category constructors
 * @since 0.1.0
 */
export const nodeIds: (count: number) => ReadonlyArray<NodeId> = NodeNames.numbered

/**
 * The neighbours of each node in a topology of this shape, as Maelstrom has them.
 *
 * @category constructors
 * @since 0.1.0
 */
export const neighbours: (
  shape: Topology,
  nodes: ReadonlyArray<NodeId>
) => Readonly<Record<NodeId, ReadonlyArray<NodeId>>> = Topologies.neighbours

/**
 * The source of chance for one part of a run. Each part draws from a source of its own, so a change in one part does not
 * change what the others draw.
 *
 * @category constructors
 * @since 0.1.0
 */
export const chance: (seed: number, part: string) => Effect.Effect<Random.Random> = Rng.deriveRng
