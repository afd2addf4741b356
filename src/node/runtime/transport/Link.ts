/**
 * What a transport with its own connection and membership reports to a node's parts (`Link`), and what they report back
 * (`Health`).
 */
import type { NodeId } from "../../protocol/Message.ts"
import type { InitialSync } from "../persistence/InitialSync.ts"
import * as Readiness from "./Readiness.ts"

/**
 * The state of a node's connection to its cluster.
 *
 * @category models
 * @since 0.3.0
 */
export interface Link {
  readonly isConnected: boolean
  /**
   * How many times the node has connected. A change means that it missed whatever was sent while it was disconnected.
   */
  readonly connects: number
  /** Whether discovery is complete: every live node has had time to announce itself since the last connect. */
  readonly isDiscovered: boolean
  /** Whether a peer has lately timed out without a goodbye, and has not returned. It may be dead, or this node may be partitioned from it. */
  readonly hasLostPeers: boolean
  /**
   * Whether some peer says that it is ready, though it may not be current. Default: `hasCurrentPeer`, or else unknown.
   *
   * @since 0.7.0
   */
  readonly hasReadyPeer?: boolean
  /** @deprecated The former name of `hasReadyPeer`. */
  readonly hasCurrentPeer?: boolean
  /**
   * The peers that say that they are current, and not merely ready. Those before 0.6.0 count unless they say that they are unready.
   * Default: unknown, and a node that is behind assumes that some are.
   *
   * @since 0.6.0
   */
  readonly currentPeers?: ReadonlySet<NodeId>
  /**
   * Whether this process has ever been ready. Default: false.
   *
   * @deprecated The node does not go by it. Use `Env.initialSync`.
   * @since 0.6.0
   */
  readonly hasBeenReady?: boolean
  /**
   * The nodes for whose replay discovery waits. Default: none.
   *
   * @since 0.7.0
   */
  readonly awaited?: ReadonlyArray<NodeId>
  /**
   * During the initial sync: the nodes that this process has heard to have data, members or not. Default: the node
   * learns of them from their pages, and waits for none that only its journal names, nor for members that never answer.
   *
   * @since 0.7.0
   */
  readonly sources?: ReadonlySet<NodeId>
  /**
   * During the initial sync: the nodes that had data but no disk, and have said goodbye. Nobody waits for them, because
   * they can bring nothing back. Default: none.
   *
   * @since 0.7.1
   */
  readonly departedSources?: ReadonlyArray<NodeId>
  /** The peers that run a version before 0.3.0. */
  readonly legacyPeers: ReadonlySet<NodeId>
  /** For each component of this node that has a `health`, the peers that do not run it. No entry: all do. */
  readonly peersWithout?: ReadonlyMap<string, ReadonlySet<NodeId>>
  /** The address at which one message reaches all other nodes; undefined if the transport has none. */
  readonly all: NodeId | undefined
  /** The current size limit for a serialized message body. */
  readonly maxBytes: number
  /**
   * The smallest such limit among all members. Default: `maxBytes`.
   *
   * @since 0.4.0
   */
  readonly sharedMaxBytes?: number
  /**
   * Whether this node has had peers, and hears none of them. Default: false.
   *
   * @since 0.4.0
   */
  readonly isIsolated?: boolean
  /**
   * Whether the members may include a node that the others have dropped, because the link is too slow to tell. Default: false.
   *
   * @since 0.5.0
   */
  readonly isViewStale?: boolean
  /**
   * What each peer says about itself. Default: unknown.
   *
   * @since 0.4.0
   */
  readonly peers?: ReadonlyMap<NodeId, Peer>
  /**
   * Changes whenever comparing with peers may find something new: one has come or gone, or messages may have been missed. Default: every
   * update counts as such a change.
   *
   * @since 0.4.0
   */
  readonly epoch?: number
}

/** What a peer says about itself. */
export interface Peer {
  /** Distinguishes its process from earlier and later ones of the same name. */
  readonly process: string
  /** Whether it is ready. Nodes before 0.3.0 do not say. */
  readonly current?: boolean
  /** Whether it has not been heard for seconds, and is a member only because of its long failure timeout. Default: false. */
  readonly isSilent?: boolean
  /** The size limit of a message to it. Nodes before 0.4.0 do not say. */
  readonly maxBytes?: number | undefined
  /** The `revisions` of its health. Nodes before 0.4.0 have none. */
  readonly revisions?: Readonly<Record<string, string>>
}

/**
 * A part's readiness and delivery status.
 *
 * @category models
 * @since 0.3.0
 */
export interface Health {
  /** Why the part may be behind its cluster; undefined if it is up to date. */
  readonly notCurrent: string | undefined
  /**
   * The same as a typed value. Default: `catching-up` if there is a `notCurrent`.
   *
   * @since 0.4.0
   */
  readonly readiness?: Readiness.Readiness
  /**
   * For a part that is behind: whether a peer does better. If none does, the node stays ready. Default: true.
   *
   * @since 0.7.0
   */
  readonly hasBetterPeer?: boolean
  /**
   * Whether the part has ever had its cluster's data. The node stores that. Default: it needs none.
   *
   * @since 0.7.0
   */
  readonly initialSync?: InitialSync | undefined
  /**
   * Whether the part holds anything that the initial sync of a peer would fetch. Default: true if it has `initialSync`.
   *
   * @since 0.7.1
   */
  readonly hasData?: boolean
  /** How many acknowledged writes would be lost if the node ended now without a disk. */
  readonly undelivered: number
  /** Whether it is still handing writes to its peers after it was asked to drain. */
  readonly isDraining: boolean
  /**
   * By component, the version of state that lives and ends with this process. The membership carries it to all peers, so a component
   * needs no heartbeats of its own. Default: none.
   *
   * @since 0.4.0
   */
  readonly revisions?: Readonly<Record<string, string>> | undefined
  /**
   * When the part ceases to be current if it takes no further step, in ms of `Env.now`. Default: never.
   *
   * @since 0.5.0
   */
  readonly currentUntilMs?: number
  /**
   * The same by the wall clock, which goes on while a machine is suspended. Default: never.
   *
   * @since 0.6.0
   */
  readonly currentUntilWallMs?: number
}

/** Whether some peer says that it is ready; undefined if the transport does not know. */
export const hasReadyPeer = (link: Link | undefined): boolean | undefined => link?.hasReadyPeer ?? link?.hasCurrentPeer

/** The readiness of a part with this health. */
export const readinessOf = ({ notCurrent, readiness }: Health): Readiness.Readiness =>
  readiness ?? (notCurrent === undefined ? Readiness.current : Readiness.catchingUp(notCurrent))
