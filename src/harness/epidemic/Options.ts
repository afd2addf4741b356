/**
 * The options of `spread`, with their defaults and their ranges.
 */
import type { Topology } from "../../node/gossip/Peers.ts"
import * as Settings from "../../node/gossip/Settings.ts"
import * as Range from "../../node/text/Range.ts"
import * as Scenario from "../drivers/Scenario.ts"

/** The names of the graphs. */
export const topologies = [...Scenario.topologies, "random"] as const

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
   * K. A fraction is a mean: with 2.3, a node's K for a value is 3 with a probability of 0.3, and else 2. Default: 2.
   * On a graph, `Peers` without `hosts` choose all neighbours by default, as in the node.
   */
  readonly fanout?: number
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
   * The name of a graph, or your own graph in the form of Maelstrom's `topology` message. The keys of your own graph
   * are the nodes. Default: "total", in which every node is a neighbour of every other.
   */
  readonly topology?: (typeof topologies)[number] | Topology
  /** For the graph "random": each node links to half this many others, and links are symmetric. Default: 8. */
  readonly degree?: number
  /** Default: 1. */
  readonly seed?: number
}

/** The options that have a fixed default. */
export const defaults = {
  node_count: 1000,
  values: 100,
  latency: 100,
  latency_dist: Scenario.defaults.latency_dist,
  loss: 0,
  dead: 0,
  topology: "total",
  degree: 8,
  seed: Scenario.defaults.seed
} as const satisfies Options

/** K, unless a node forwards to all its neighbours. */
export const defaultFanout: number = Settings.profiles.default.fanout

/** Valid options, with their defaults. */
export type Resolved = Options & Required<Pick<Options, keyof typeof defaults>>

const maxNodes = 10_000_000

/** The range of each number. */
export const ranges = {
  node_count: Range.integer(1, maxNodes),
  values: Range.integer(1, 1_000_000),
  fanout: Range.number(0, maxNodes),
  latency: Scenario.ranges.latency,
  zones: Scenario.ranges.node_count,
  zone_latency: Scenario.ranges.latency,
  loss: Range.number(0, 1),
  dead: Range.number(0, 1),
  degree: Range.integer(2, 1000),
  seed: Scenario.ranges.seed
}

/** K; undefined if it is left to the graph, where `Peers` may choose all neighbours. */
export const fanoutOf = ({ fanout, topology }: Resolved): number | undefined =>
  fanout ?? (topology === "total" ? defaultFanout : undefined)

/** How many nodes are dead. The epsilon makes up for binary fractions: 0.29 × 100 is 28.999…. */
export const deadCountOf = ({ dead, node_count }: Resolved): number =>
  Math.min(node_count - 1, Math.floor(dead * node_count * (1 + Number.EPSILON)))
