/**
 * The options of `spread`, with their defaults and their ranges.
 */
import * as Settings from "../../node/gossip/Settings.ts"
import * as Range from "../../node/text/Range.ts"
import * as Scenario from "../drivers/Scenario.ts"

/** The names of the graphs. */
export const topologies = [...Scenario.topologies, "random"] as const

/** `forward` is the node's own gossip. The other modes run in rounds. */
export const modes = ["forward", "push", "pull", "push-pull"] as const

/**
 * Your own graph: the neighbours of each node, as in Maelstrom's `topology` message. An integer stands for its digits,
 * so `{ 0: [1], 1: [0] }` has the nodes "0" and "1".
 *
 * @category models
 * @since 0.13.0
 */
export type OwnGraph = Readonly<Record<string, ReadonlyArray<string | number>>>

/**
 * The options of a run. They are the flags of the command `spread`, in snake case. Times are in ms.
 *
 * @category models
 * @since 0.12.0
 */
export interface Options {
  /** Default: 1,000, or as many nodes as your own `topology` has. */
  readonly node_count?: number
  /** How many values are sent, one after another. Default: 100. */
  readonly values?: number
  /**
   * In `forward`, a node forwards a new value once. The other modes run in rounds: in `push`, the active nodes send
   * the value, in `pull`, the nodes that lack the value ask for it, and `push-pull` does both. Default: "forward".
   *
   * @since 0.13.0
   */
  readonly mode?: (typeof modes)[number]
  /**
   * K. A fraction is a mean: with 2.3, K is 3 with a probability of 0.3, and otherwise 2. Default: the `fanout` of a
   * provided `Settings`, or 2. But as in the node, `forward` takes all peers by default if they come from a `Peers`
   * without `hosts`, or from a graph and no `Peers`.
   */
  readonly fanout?: number
  /**
   * The length of a round. Not for `forward`. Default: 200.
   *
   * @since 0.13.0
   */
  readonly round_ms?: number
  /**
   * For how many rounds a node is active. Not for `forward`. Default: until the value ends, but at most 1,000.
   *
   * @since 0.13.0
   */
  readonly rounds?: number
  /**
   * Only for `push`: a node stops after this many pushes in a row to peers that have the value. Default: never.
   *
   * @since 0.13.0
   */
  readonly stop_after?: number
  /** The mean latency between nodes. With `zones`, it is the latency within a zone. Default: 100. */
  readonly latency?: number
  /** Default: "constant". */
  readonly latency_dist?: (typeof Scenario.latencyDistributions)[number]
  /** The number of zones: node i is in zone i mod `zones`. It needs `zone_latency`. Default: no zones. */
  readonly zones?: number
  /** The mean latency between zones. It needs `zones`. */
  readonly zone_latency?: number
  /** The share of the messages that are lost. They count as sent. Default: 0. */
  readonly loss?: number
  /**
   * The share of the nodes that are dead, below 1. Their number is rounded down, and they are chosen anew for each
   * value. Default: 0.
   */
  readonly dead?: number
  /**
   * The name of a graph, or your own graph, whose keys are the nodes. Default: "total", in which every node is a
   * neighbour of every other.
   */
  readonly topology?: (typeof topologies)[number] | OwnGraph
  /** For the graph "random": each node links to half this many others, and links are symmetric. Default: 8. */
  readonly degree?: number
  /** Default: 1. */
  readonly seed?: number
}

/** The options that have a fixed default. */
export const defaults = {
  node_count: 1000,
  values: 100,
  mode: "forward",
  round_ms: 200,
  latency: 100,
  latency_dist: Scenario.defaults.latency_dist,
  loss: 0,
  dead: 0,
  topology: "total",
  degree: 8,
  seed: Scenario.defaults.seed
} as const satisfies Options

/** K, if neither the options nor a provided service set it. */
export const defaultFanout: number = Settings.profiles.default.fanout

const maxNodes = 10_000_000

/** The range of each number. */
export const ranges = {
  node_count: Range.integer(1, maxNodes),
  values: Range.integer(1, 1_000_000),
  fanout: Range.number(0, maxNodes),
  round_ms: Range.integer(1, Scenario.ranges.latency.maximum),
  rounds: Range.integer(1, 1_000_000),
  stop_after: Range.integer(1, 1_000_000),
  latency: Scenario.ranges.latency,
  zones: Scenario.ranges.node_count,
  zone_latency: Scenario.ranges.latency,
  loss: Range.number(0, 1),
  dead: Range.number(0, 1),
  degree: Range.integer(2, 1000),
  seed: Scenario.ranges.seed
}
