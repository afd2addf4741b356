/**
 * What a transport with a connection and a membership of its own tells a node's parts, and what they tell it.
 */
import type { NodeId } from "../protocol/Message.ts"

/**
 * The state of a node's connection to its cluster.
 *
 * @category models
 * @since 0.3.0
 */
export interface Link {
  readonly isConnected: boolean
  /** How many times the node has connected. Whenever this changes, it has missed what was sent meanwhile. */
  readonly connects: number
  /** Whether every node that is there has had the time to announce itself since the last connect. */
  readonly isDiscovered: boolean
  /** Whether a peer has timed out without a goodbye and has not returned. It may be dead, or this node may be partitioned from it. */
  readonly hasLostPeers: boolean
  /** The peers that run a version before 0.3.0. */
  readonly legacyPeers: ReadonlySet<NodeId>
  /** For each component of this node that has a `health`, the peers that do not run it. No entry: all do. */
  readonly peersWithout?: ReadonlyMap<string, ReadonlySet<NodeId>>
  /** The address at which one message reaches all other nodes; undefined if the transport has none. */
  readonly all: NodeId | undefined
  /** How many bytes the printed body of a message may have at present. */
  readonly maxBytes: number
}

/**
 * What a part says about its state.
 *
 * @category models
 * @since 0.3.0
 */
export interface Health {
  /** Why the part may lack something that its cluster has; undefined if it is current. */
  readonly notCurrent: string | undefined
  /** How many acknowledged writes would be lost if the node ended now without a disk. */
  readonly undelivered: number
  /** Whether it still hands writes to its peers, after it was asked to drain. */
  readonly isDraining: boolean
}
