/**
 * The parameters of a simulation: cluster, network, clients, faults and random seed.
 *
 * Names and defaults follow Maelstrom where it has them. All times are in ms.
 *
 * @module
 * @since 0.1.0
 */
import type * as Effect from "effect/Effect"
import type * as Random from "effect/Random"
import * as Record from "effect/Record"
import * as Schema from "effect/Schema"
import type { ClientRequest, MessageFate, TimedFault, TimedRequest } from "../history/Inputs.ts"
import * as Rng from "../world/Rng.ts"
import * as Faults from "../faults/Fault.ts"
import * as Latency from "../world/network/Latency.ts"
import * as NodeNames from "../world/nodes/NodeNames.ts"
import * as Topologies from "../world/network/Topology.ts"
import type { NodeId } from "../../node/protocol/Message.ts"
import * as FailureTimeout from "../../service/nats/FailureTimeout.ts"
import * as Range from "../../node/text/Range.ts"

export type { Cause, ClientRequest, MessageFate, MessageName, TimedFault, TimedRequest } from "../history/Inputs.ts"

/**
 * The kinds of fault that the nemesis can inject into any cluster while the workload runs.
 *
 * @category constants
 * @since 0.1.0
 */
export const faults = Faults.basicKinds
/**
 * All kinds of fault:
 *
 * - the kinds in {@link faults}, and `stutter`;
 * - `restore`, which needs disks;
 * - `join`, `leave`, `hang`, `split`, `disconnect`, `flap`, `low-payload`, `stall`, `failover`, `slow`, `die` and
 *   `scale-down`, which need the setting `publish`;
 * - `low-memory`, which lowers the memory limit of the replicated map in `simulate`.
 *
 * @category constants
 * @since 0.3.0
 */
export const allFaults = Faults.kinds
/**
 * One of {@link faults}.
 *
 * @category models
 * @since 0.1.0
 */
export type FaultKind = (typeof faults)[number]
/**
 * One of {@link allFaults}.
 *
 * @category models
 * @since 0.3.0
 */
export type AnyFaultKind = (typeof allFaults)[number]

/**
 * The topologies that the `topology` message can suggest to the nodes.
 *
 * @category constants
 * @since 0.1.0
 */
export const topologies = Topologies.shapes
/**
 * The name of a topology.
 *
 * @category models
 * @since 0.1.0
 */
export type Topology = Topologies.Shape

/**
 * The available latency distributions.
 *
 * @category constants
 * @since 0.1.0
 */
export const latencyDistributions = Latency.distributions

/**
 * The network models. In `maelstrom`, each node has one inbox with head-of-line blocking. In `ideal`, no message waits
 * for another.
 *
 * @category constants
 * @since 0.1.0
 */
export const networks = ["maelstrom", "ideal"] as const

const fraction = Range.number(0, 1)
const time = Range.number(0, 86_400_000)

/**
 * The valid range of each number in a scenario.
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
  /** With an interval of 0, faults would toggle for ever without time advancing. */
  nemesis_interval: Range.number(1, 86_400_000),
  loss_rate: fraction,
  duplicate_rate: fraction,
  timer_lateness: time,
  clock_skew: time,
  clock_offset: time,
  sync_time: time,
  // Leaves room below the largest safe integer, because further runs use the following seeds.
  seed: Range.integer(0, 9e15),
  request_timeout: time,
  quiet: time,
  availability: fraction
}
const numbers = Record.map(ranges, Range.schema)
const maxClients = 1_000_000

/**
 * The schema of a scenario's settings. It omits the timed faults and requests.
 *
 * @category schemas
 * @since 0.1.0
 */
export const Scenario = Schema.Struct({
  /** The number of nodes. */
  node_count: numbers.node_count,
  /**
   * Whether each node's name has a random suffix, like the name of a Kubernetes pod. Default: false, so the names are
   * n0, n1, …
   *
   * @since 0.5.0
   */
  random_names: Schema.optionalKey(Schema.Boolean),
  /** Client requests per second, over all clients. With 0, clients make only scripted and final requests. */
  rate: Range.schema(Range.number(0, ranges.rate.maximum)),
  /**
   * The total number of clients. They are assigned to the nodes round-robin. Default: one client per node, or as many
   * per node as `client_requests` need.
   */
  concurrency: Schema.optionalKey(Range.schema(Range.integer(1, maxClients))),
  /** The duration of the workload. */
  time_limit: numbers.time_limit,
  /** The mean latency between nodes. With `zones`, it is the latency within a zone. */
  latency: numbers.latency,
  latency_dist: Schema.Literals(latencyDistributions),
  /**
   * The number of zones: node i is in zone i mod `zones`. Clients and services are near every node. It needs
   * `zone_latency`. Default: no zones.
   *
   * @since 0.11.0
   */
  zones: Schema.optionalKey(numbers.node_count),
  /**
   * The mean latency between nodes in different zones, with the distribution `latency_dist`. It needs `zones`.
   *
   * @since 0.11.0
   */
  zone_latency: Schema.optionalKey(numbers.latency),
  /**
   * The send delay from CPU contention: the mean time slice that a node needs on the shared machine to send. Nodes are
   * scheduled one at a time, so simultaneous sends are spread out. If `network` is `ideal`, each node has its own
   * machine, so there is no such delay. Default: 0.
   */
  scatter: Schema.optionalKey(numbers.scatter),
  topology: Schema.Literals(topologies),
  /**
   * The kinds of fault that the nemesis starts and heals at random. As in Maelstrom, a kind that is listed twice counts
   * once.
   */
  nemesis: Schema.Array(Schema.Literals(allFaults)),
  /** The mean duration of a fault, and of the gap before the next one. */
  nemesis_interval: numbers.nemesis_interval,
  /** The fraction of messages that the fault `loss` drops. */
  loss_rate: numbers.loss_rate,
  /** The fraction of messages that the fault `duplicate` delivers twice. */
  duplicate_rate: numbers.duplicate_rate,
  /** The maximum delay that the fault `reorder` adds. Default: four times the longest mean latency, at least 10. */
  reorder_jitter: Schema.optionalKey(Range.schema(time)),
  network: Schema.Literals(networks),
  /**
   * Whether network faults (partitions, loss, duplication, reordering) affect messages from and to services. If so,
   * each service is colocated with a random node, and is cut off whenever that node is.
   */
  service_faults: Schema.Boolean,
  /**
   * Makes the service `seq-kv` as stale as it may be: during the workload and the first round of final reads, it
   * answers from the oldest state that is allowed. Nodes that poll still catch up in the quiet period. Default: false,
   * so `seq-kv` chooses a state at random, as in Maelstrom.
   *
   * @since 0.5.0
   */
  stale_reads: Schema.optionalKey(Schema.Boolean),
  /**
   * Connects the nodes through a simulated NATS broker: they find each other by heartbeats, and can publish a message
   * to all nodes. Faults apply to each copy of a published message separately, so the message may reach only some
   * nodes. Default: false.
   */
  publish: Schema.optionalKey(Schema.Boolean),
  /**
   * With `publish`: how long the peers of a node wait for a message from it before they declare it dead. Default:
   * 4,500, as in `serve`.
   *
   * @since 0.6.0
   */
  failure_timeout: Schema.optionalKey(Range.schema(FailureTimeout.range)),
  /** The maximum lateness of a node's timers. Each timer fires late by a uniformly random time up to this. */
  timer_lateness: numbers.timer_lateness,
  /** The maximum constant clock skew. Each node's clock is ahead or behind by a uniformly random time up to this. */
  clock_skew: numbers.clock_skew,
  /** The maximum offset, ahead or behind, that the fault `clock` injects. */
  clock_offset: numbers.clock_offset,
  /**
   * The maximum duration of an fsync. Each fsync takes a uniformly random time up to this. By default, nodes have disks
   * only if the scenario has a crash, restore or leave fault. Default: 0.
   */
  sync_time: Schema.optionalKey(numbers.sync_time),
  /**
   * Whether nodes have simulated disks. The simulation's own option `disks` overrides this. Default: true if the
   * scenario has a crash, restore or leave fault.
   */
  disks: Schema.optionalKey(Schema.Boolean),
  /** The random seed of the run. */
  seed: numbers.seed,
  /**
   * For each node, the number from which its randomness is derived. With it, a node keeps its randomness when other
   * nodes are removed from the scenario. Default: the node's index, 0, 1, …
   */
  node_seeds: Schema.optionalKey(Schema.Array(Schema.Int)),
  /**
   * If true, a node may reply to a client that has timed out. Otherwise the workload's `takesLateAnswers` decides;
   * where such a reply is not allowed, all later output of the node is ignored. Default: false.
   */
  allow_late_replies: Schema.optionalKey(Schema.Boolean),
  /**
   * Whether a run passes if its only problem is that too few requests succeeded for the checker to judge it. That can
   * happen to correct nodes if the run is short or has many faults. Default: false, as in Maelstrom.
   */
  allow_inconclusive: Schema.optionalKey(Schema.Boolean),
  /** Aborts the run when the nodes have sent this many messages. Default: no limit. */
  max_messages: Schema.optionalKey(Range.schema(Range.integer(1, 1e9))),
  /**
   * If this is set and the final reads are wrong, clients repeat the reads while the results improve. They give up
   * after this long without progress. Default: the final reads are made only once, as in Maelstrom.
   *
   * @since 0.4.0
   */
  convergence_timeout: Schema.optionalKey(Range.schema(time)),
  /**
   * If this is set, every node must answer each type of request once more at the end of the run. The run fails as
   * `stuck` after this long without progress. Default: in Maelstrom's workloads, the nodes get these probes only if
   * some node's last request of a type got no answer. They then have 20 s, or the workload's duration if that is more.
   *
   * @since 0.4.0
   */
  liveness_timeout: Schema.optionalKey(Range.schema(time)),
  /**
   * If false, the nodes get no probes, and the run does not wait for late replies at its end. Default: true.
   *
   * @since 0.14.0
   */
  probes: Schema.optionalKey(Schema.Boolean),
  /**
   * Whether nodes that share state outside the network, such as a file, make the run not complete. Default: that is
   * only a warning, except for simulated nodes of a set.
   *
   * @since 0.14.0
   */
  forbid_sharing: Schema.optionalKey(Schema.Boolean),
  /** How long a client waits for a reply. */
  request_timeout: numbers.request_timeout,
  /** The quiet period between the workload and the final requests, in which the cluster can converge. */
  quiet: numbers.quiet,
  /** The fraction of requests that must succeed for the run to be valid. */
  availability: numbers.availability
})

/**
 * Everything that determines a run, apart from the program that the nodes execute.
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
  /** Scripted faults, in addition to those of the nemesis. */
  readonly faults: ReadonlyArray<TimedFault>
  /** Scripted requests, in addition to those of the workload. Default: none. */
  readonly requests?: ReadonlyArray<TimedRequest>
  /**
   * Scripted requests of the workload's own clients. The quiet period does not begin before the last of them has been
   * sent. Default: none.
   *
   * @since 0.3.0
   */
  readonly client_requests?: ReadonlyArray<ClientRequest>
  /**
   * Faults of single messages: each loses, delays or duplicates one message. They apply until `time_limit`, so that the
   * quiet period is undisturbed. Default: none.
   *
   * @since 0.3.0
   */
  readonly fates?: ReadonlyArray<MessageFate>
}

/**
 * A scenario as reports show it. Its nemesis may include faults that exist only for real processes.
 *
 * @category models
 * @since 0.2.0
 */
export interface Told extends Omit<Scenario, "nemesis"> {
  readonly nemesis: ReadonlyArray<string>
}

/**
 * The default scenario. It follows Maelstrom's defaults, and Jepsen's for clock faults. Timer lateness and scatter were
 * measured under Maelstrom.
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
 * Maelstrom's names for `count` nodes: n0, n1, …
 *
 * @category constructors
 * @since 0.1.0
 */
export const nodeIds: (count: number) => ReadonlyArray<NodeId> = NodeNames.numbered

/**
 * The neighbours of each node in a topology, as Maelstrom computes them.
 *
 * @category constructors
 * @since 0.1.0
 */
export const neighbours: (
  shape: Topology,
  nodes: ReadonlyArray<NodeId>
) => Readonly<Record<NodeId, ReadonlyArray<NodeId>>> = Topologies.neighbours

/**
 * Derives an independent random number generator for one part of a run, so that a change in one part does not affect
 * the random numbers of the other parts.
 *
 * @category constructors
 * @since 0.1.0
 */
export const chance: (seed: number, part: string) => Effect.Effect<Random.Random> = Rng.deriveRng
