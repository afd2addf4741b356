/**
 * The options of a run of `spread` after their validation. The worker thread needs only this module, and so does not
 * load the schemas of Options.ts.
 */
import type { Topology } from "../../node/gossip/Peers.ts"
import type { defaults, Options, topologies } from "./Options.ts"

/** Without the option `rounds`, a node is active for at most this many rounds, so that every value ends. */
export const maxActiveRounds = 1000

/** Valid options, with their defaults. */
export interface Resolved
  extends
    Pick<Options, "rounds" | "stop_after" | "zone_latency" | "zones">,
    Required<Pick<Options, Exclude<keyof typeof defaults, "topology">>> {
  /** K, or all peers of a node. */
  readonly fanout: number | "all"
  readonly topology: (typeof topologies)[number] | Topology
}

/** How many nodes are dead. The epsilon makes up for binary fractions: 0.29 × 100 is 28.999…. */
export const deadCountOf = ({ dead, node_count }: Resolved): number =>
  Math.min(node_count - 1, Math.floor(dead * node_count * (1 + Number.EPSILON)))
