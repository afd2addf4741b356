/**
 * The interface between a node's parts and a transport that manages its own connection and membership, such as the NATS
 * transport. The transport reports a `Link` to the parts, and the parts report their `Health` back.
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
   * How many times the node has connected. If this number changes, the node has reconnected, and has missed whatever
   * was sent while it was disconnected.
   */
  readonly connects: number
  /** Whether discovery is complete: every live node has had time to announce itself since the last connect. */
  readonly isDiscovered: boolean
  /**
   * Whether a peer has recently timed out without sending a leave message, and has not returned. That peer may be dead,
   * or this node may be partitioned from it.
   */
  readonly hasLostPeers: boolean
  /**
   * Whether another node of the cluster may have a disk, whether or not that node is running. A peer that was declared
   * dead, and has not returned, counts as such a node, unless it has said that it has no disk. The last node without a
   * disk then counts the writes that no disk has acknowledged as undelivered when it shuts down. Default: false.
   *
   * @since 0.10.0
   */
  readonly clusterMayHaveDisk?: boolean
  /**
   * Whether the node is meant to have no peers. Otherwise a node without a disk that has never had a peer counts its
   * writes as undelivered when it shuts down. Default: false.
   *
   * @since 0.9.0
   */
  readonly isStandalone?: boolean
  /**
   * Whether some peer reports that it is ready, that is, that it should be sent requests. Such a peer need not be up to
   * date. Default: unknown.
   *
   * @since 0.7.0
   */
  readonly hasReadyPeer?: boolean
  /**
   * The peers that report that they are up to date, and not merely ready. Default: unknown. A node that is behind then
   * assumes that some peer is up to date.
   *
   * @since 0.6.0
   */
  readonly currentPeers?: ReadonlySet<NodeId>
  /**
   * The peers that are still replaying their journals, and that discovery is waiting for. Default: none.
   *
   * @since 0.7.0
   */
  readonly awaited?: ReadonlyArray<NodeId>
  /**
   * During the initial sync: the nodes that this process knows to have data, whether or not they are members. The node
   * does not conclude that its cluster is new while it has yet to copy from one of these sources.
   *
   * Default: unknown. The node then learns of sources only from the responses to its pulls. It does not wait for
   * sources that it stored in its journal before a restart, nor for members that never answer.
   *
   * @since 0.7.0
   */
  readonly sources?: ReadonlySet<NodeId>
  /**
   * During the initial sync: the nodes that had data but no disk, and have shut down gracefully. This node does not
   * wait for them, because they would return without their data. Default: none.
   *
   * @since 0.7.1
   */
  readonly departedSources?: ReadonlyArray<NodeId>
  /**
   * The peers that have said that they are in their initial sync. It includes such peers that were recently declared
   * dead, because they may only be paused. Default: none.
   *
   * @since 0.8.1
   */
  readonly joiners?: ReadonlyArray<NodeId>
  /**
   * For each component of this node that reports `health`: the peers that do not run that component. If a component has
   * no entry, all peers run it.
   */
  readonly peersWithout?: ReadonlyMap<string, ReadonlySet<NodeId>>
  /** The address at which one message reaches all other nodes; undefined if the transport has none. */
  readonly all: NodeId | undefined
  /** The current size limit for a serialized message body. */
  readonly maxBytes: number
  /**
   * The smallest size limit for a message body among all members. Default: `maxBytes`.
   *
   * @since 0.4.0
   */
  readonly sharedMaxBytes?: number
  /**
   * Whether this node has had peers, and now receives messages from none of them. Default: false.
   *
   * @since 0.4.0
   */
  readonly isIsolated?: boolean
  /**
   * Whether this node's membership list may be out of date. That happens if the connection is so slow that the node
   * takes longer than the failure timeout to declare a peer dead. The other nodes may have removed that peer already.
   * Default: false.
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
   * A counter that changes whenever comparing data with the peers may find a new difference: a peer has joined or left,
   * or this node may have missed messages. Default: the node treats every membership update as such a change.
   *
   * @since 0.4.0
   */
  readonly epoch?: number
}

/** What a peer says about itself. */
export interface Peer {
  /** An id that distinguishes the peer's process from earlier and later processes with the same node name. */
  readonly process: string
  /** Whether the peer is ready. Despite the field's name, the peer need not be up to date. Default: false. */
  readonly current?: boolean
  /**
   * Whether the peer is unresponsive: no message has come from it for seconds, and it is still a member only because
   * its failure timeout is long. Default: false.
   */
  readonly isSilent?: boolean
  /** Whether the peer has a disk. Default: unknown. */
  readonly isDurable?: boolean | undefined
  /** The size limit for a message to the peer. Default: unknown. */
  readonly maxBytes?: number | undefined
  /** The peer's `Health.revisions`. Default: none. */
  readonly revisions?: Readonly<Record<string, string>>
}

/**
 * What a part reports about itself: whether it is up to date, and whether it has writes that a shutdown would lose.
 *
 * @category models
 * @since 0.3.0
 */
export interface Health {
  /** Why the part may be behind its cluster; undefined if it is up to date. */
  readonly notCurrent: string | undefined
  /**
   * The part's readiness: what `notCurrent` says, as a typed value. Default: `catching-up` if `notCurrent` is set,
   * otherwise `current`.
   *
   * @since 0.4.0
   */
  readonly readiness?: Readiness.Readiness
  /**
   * For a part that is behind: whether an up-to-date peer is available to serve requests instead. If there is no such
   * peer, the node stays ready. Default: true.
   *
   * @since 0.7.0
   */
  readonly hasBetterPeer?: boolean
  /**
   * The progress of the part's initial sync, in which it first copies its cluster's data. The node stores the progress
   * in its journal, if it has one. Default: the part needs no initial sync.
   *
   * @since 0.7.0
   */
  readonly initialSync?: InitialSync | undefined
  /**
   * Whether the part holds any data that a joining peer would copy in its initial sync. Default: true if the part
   * reports `initialSync`, otherwise false.
   *
   * @since 0.7.1
   */
  readonly hasData?: boolean
  /** How many writes the part has acknowledged to clients, but would lose if the node had no disk and ended now. */
  readonly undelivered: number
  /** Whether the part is still handing writes to its peers, after a graceful shutdown has begun. */
  readonly isDraining: boolean
  /**
   * Whether the node's disk has stalled, so that the transport must send no heartbeats. The node sets this field in the
   * health that it passes to its transport, and ignores it in the health of a part. Default: false.
   *
   * @since 0.8.1
   */
  readonly isDiskStalled?: boolean
  /**
   * Whether the part has itself logged why it is behind. Otherwise the node logs the reason if it lasts 20 s. Default:
   * false.
   *
   * @since 0.8.16
   */
  readonly isReasonLogged?: boolean
  /**
   * The reason of a part that is out of memory, even if `readiness` is that of another part. The node sets this field
   * in its combined health, and ignores it in the health of a part. Default: no part is out of memory.
   *
   * @since 0.8.16
   */
  readonly outOfMemory?: string | undefined
  /**
   * For each component, a text that identifies the revision of its ephemeral state: state that ends with this process,
   * such as the map's announcements. The membership protocol carries these texts to all peers, so a component needs no
   * heartbeats of its own. Default: none.
   *
   * @since 0.4.0
   */
  readonly revisions?: Readonly<Record<string, string>> | undefined
  /**
   * When the part stops counting as up to date if it takes no further step, as in a paused process. In ms of `Env.now`.
   * Default: never.
   *
   * @since 0.5.0
   */
  readonly currentUntilMs?: number
  /**
   * The same deadline as `currentUntilMs`, but by the wall clock, which keeps running while the machine is suspended.
   * Default: never.
   *
   * @since 0.6.0
   */
  readonly currentUntilWallMs?: number
}

/** The readiness of a part with this health. */
export const readinessOf = ({ notCurrent, readiness }: Health): Readiness.Readiness =>
  readiness ?? (notCurrent === undefined ? Readiness.current : Readiness.catchingUp(notCurrent))
