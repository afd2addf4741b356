/**
 * The state of replication at one node: gossip's state, and beside it what a node needs if its peers come and go, its
 * connection breaks, or it has a disk. docs/internals/REPLICATION.md explains the terms.
 */
import * as HashMap from "effect/HashMap"
import type * as Digest from "../gossip/data/Digest.ts"
import type { Replica } from "../gossip/data/Replica.ts"
import type { Selection } from "../gossip/Peers.ts"
import type { SettingsShape } from "../gossip/Settings.ts"
import * as Gossip from "../gossip/State.ts"
import type { NodeId } from "../protocol/Message.ts"
import type { Header } from "../protocol/Wire.ts"
import type { Link } from "../runtime/cluster/Link.ts"
import type { Output } from "../runtime/contract/Output.ts"
import type * as Component from "../runtime/parts/Component.ts"
import * as Steps from "../runtime/parts/Steps.ts"
import * as InitialSync from "../runtime/persistence/InitialSync.ts"
import type { Sent } from "./Messages.ts"
import * as Unacknowledged from "./Unacknowledged.ts"

/** The options that a node starts with. */
export interface Options extends Gossip.Options {
  /**
   * Whether new items are published to all nodes, if the transport can do that. Otherwise they go to K random peers.
   */
  readonly publishes: boolean
  /** Whether the node has a journal. */
  readonly isDurable: boolean
}

/** The options of a node under Maelstrom. */
export const defaultOptions: Options = { ...Gossip.defaultOptions, publishes: false, isDurable: false }

/** A pull that waits for its turn. */
export interface QueuedPull extends Gossip.PullTarget {
  /** Set if the peer waits for an acknowledgement of the complete pull. */
  readonly ackId?: number | undefined
  /** Whether this pull has replaced an active pull that got no answer. If so, it cannot be replaced itself. */
  readonly hasPreempted?: boolean | undefined
}

/** What replication knows of a pull that gossip has begun. */
export interface BegunPull extends Pick<QueuedPull, "ackId" | "hasPreempted"> {
  /** Whether the peer was up to date at every page. */
  readonly isPeerCurrent: boolean
  /** Whether the peer had finished its initial sync at every page. */
  readonly isPeerSynced: boolean
}

/** The state from which Pulls.ts decides which pull begins next. */
export interface Pulls {
  /** The pull that is under way, or else the last one. */
  readonly latest: BegunPull
  readonly queue: ReadonlyArray<QueuedPull>
  /** How many requests have timed out since this node last got a page from an up-to-date peer, or last connected. */
  readonly timeouts: number
  /** A node that is out of memory does not try to pull again before this time, in ms of `Env.now`. See Room.ts. */
  readonly pausedUntilMs: number
}

/** The progress of a node that has joined or reconnected, and has not caught up yet. */
export interface CatchUp {
  /** The peers from which the node has pulled everything, but which were not up to date themselves. */
  readonly pulled: ReadonlyArray<NodeId>
  /** How often each peer has restarted during this catch-up. */
  readonly restarts: ReadonlyMap<NodeId, number>
  /**
   * The peers whose pulls have timed out, the most recent last. The list is cleared when a page arrives from a peer
   * that is not in `pulled`.
   */
  readonly failed: ReadonlyArray<NodeId>
  /** How often the timeout of a request has been doubled since the last page, in case this node's own link is slow. */
  readonly backoffExponent: number
  /** Whether the initial sync has no peer left to pull from, and waits for a source (a node with data) to return. */
  readonly hasLostSources: boolean
  /** The catch-up begins no pull before this time, in ms of `Env.now`. */
  readonly notBeforeMs: number
}

/** The evidence that a peer is ahead, that is, has items that this node lacks. Times are in ms of `Env.now`. */
export interface Lag {
  /** By when repair should have brought the missing items. */
  readonly overdueMs: number
  /** When the peer last showed that it is ahead. */
  readonly shownMs: number
  /** The labels of the peer's items that are too large for any message to this node. */
  readonly tooLarge: ReadonlyArray<string>
}

/** The evidence from which Freshness.ts decides whether a node is up to date. Times are in ms of `Env.now`. */
export interface Lease {
  /** The node has everything that some peer had at this time, as a pull or an equal digest has shown. */
  readonly verifiedMs: number
  /** When the node last asked a peer for its digest, in order to renew the lease. */
  readonly askedMs: number
  readonly lags: ReadonlyMap<NodeId, Lag>
  /**
   * The peers that had more new items than fit into a page, of which this node has fetched only a part. For each peer,
   * it holds the digest in that page.
   */
  readonly backlogs: ReadonlyMap<NodeId, Digest.Digest>
}

/** A graceful shutdown in progress. */
export interface Drain {
  /** Whether the items are on disk, so that leaving loses nothing. */
  readonly isDurable: boolean
  /** Whether the node had caught up when the shutdown began, and none of its peers was ready. */
  readonly isOnlyCopy?: boolean
  /** The id of the last request for an acknowledgement that the node has made before the drain. */
  readonly lastRequestId: number
  /** When the node stops waiting for its peers, in ms of `Env.now`. Undefined once the drain is over. */
  readonly deadlineMs: number | undefined
}

/** How far this node's writes have reached its peers. Only a node with a link keeps track. */
export interface Delivery {
  readonly unacknowledged: Unacknowledged.Unacknowledged
  /** When the node next retransmits, in ms of `Env.now`; undefined while no retransmission is scheduled. */
  readonly retryMs: number | undefined
  /** How many retransmissions in a row went unanswered. */
  readonly retries: number
  /**
   * For each peer without a disk, how many writes this node shares only with that peer. When the peer's process ends,
   * these writes count as unacknowledged again. See VolatileCopies.ts.
   */
  readonly volatileCopies: HashMap.HashMap<NodeId, number>
  /**
   * The id of the offer that asks a peer to acknowledge the items replayed from the journal. Undefined if there were no
   * such items.
   */
  readonly replayOfferId: number | undefined
  readonly hasHadPeers: boolean
  /** Whether a client's write has removed an item that this node never had, and that another node may have. */
  readonly hasRemovedUnknown: boolean
  /**
   * Since when the node has had to assume that other nodes exist, in ms of `Env.now`. Undefined while it has never had
   * a peer and is sure that it is alone.
   */
  readonly expectsPeersSinceMs: number | undefined
  readonly drain: Drain | undefined
}

/** The state of publishing. The items of the next batch are gossip's `withheld`. */
export interface Publishing {
  /** The size of the next batch. */
  readonly bytes: number
  /** When the last batch was sent, in ms of `Env.now`, and how many items it had. */
  readonly sentMs: number
  readonly sentCount: number
}

/** A client's long poll. */
export interface Reader {
  readonly request: Header
  readonly after: number
  readonly limit: number | undefined
  /** Both times are in ms of `Env.now`. LongPolls.ts explains them. */
  readonly deadlineMs: number
  readonly notBeforeMs: number
}

/** A gossiping node, with all that replication adds. */
export interface State {
  readonly gossip: Gossip.State
  readonly options: Options
  /** The transport's latest report on its connection; undefined under Maelstrom. */
  readonly link: Link | undefined
  /** When this process got its first link, by the meeting clock. Clients detect a restart by it. */
  readonly startedMs: number | undefined
  readonly publishing: Publishing
  readonly pulls: Pulls
  /** Undefined once the node has caught up, and always without a link. */
  readonly catchUp: CatchUp | undefined
  /** The progress of the initial sync (see CatchUp.ts). A node without a link needs none, so it counts as done. */
  readonly initialSync: InitialSync.InitialSync
  readonly lease: Lease
  readonly delivery: Delivery
  readonly readers: ReadonlyArray<Reader>
}

/** The next state, and what is to be sent. */
export type Step = Component.Step<State, Sent>

/** `Steps.andThen` for the steps of replication. */
export const andThen = Steps.andThen<State, Output<Sent>>

/** The state of a node that starts with this replica. */
export const initial = (
  store: Replica,
  settings: SettingsShape,
  selection: Selection,
  options: Options = defaultOptions
): State => ({
  gossip: Gossip.initial(store, settings, selection, options),
  options,
  link: undefined,
  startedMs: undefined,
  publishing: { bytes: 0, sentMs: -Infinity, sentCount: 0 },
  pulls: { latest: { isPeerCurrent: true, isPeerSynced: true }, queue: [], timeouts: 0, pausedUntilMs: 0 },
  catchUp: undefined,
  initialSync: InitialSync.done,
  lease: { verifiedMs: -Infinity, askedMs: -Infinity, lags: new Map(), backlogs: new Map() },
  delivery: {
    unacknowledged: Unacknowledged.none,
    retryMs: undefined,
    retries: 0,
    volatileCopies: HashMap.empty(),
    replayOfferId: undefined,
    hasHadPeers: false,
    hasRemovedUnknown: false,
    expectsPeersSinceMs: undefined,
    drain: undefined
  },
  readers: []
})

/** The state with some fields replaced. */
export const update = (state: State, changes: Partial<State>): State => ({ ...state, ...changes })

/** The state with another state of gossip. */
export const withGossip = (state: State, gossip: Gossip.State): State =>
  gossip === state.gossip ? state : { ...state, gossip }

/** The state with fields of gossip's state replaced. */
export const updateGossip = (state: State, changes: Partial<Gossip.State>): State =>
  withGossip(state, Gossip.update(state.gossip, changes))

/** The state with fields of its pulls replaced. */
export const updatePulls = (state: State, changes: Partial<Pulls>): State =>
  update(state, { pulls: { ...state.pulls, ...changes } })

/** The state with fields of its lease replaced. */
export const updateLease = (state: State, changes: Partial<Lease>): State =>
  update(state, { lease: { ...state.lease, ...changes } })

/** The state with fields of its delivery replaced. */
export const updateDelivery = (state: State, changes: Partial<Delivery>): State =>
  update(state, { delivery: { ...state.delivery, ...changes } })

/** The address to which new items are published; undefined if they go to K random peers. */
export const publishAddress = ({ link, options }: State): NodeId | undefined =>
  options.publishes ? link?.all : undefined

/** Replaces the link or the options, and sets gossip's controls to match them. */
export const updateControls = (before: State, changes: Partial<Pick<State, "link" | "options">>): State => {
  const state = update(before, changes)
  const { gossip, link } = state
  const controls: Gossip.Controls = {
    maxMessageBytes: link?.maxBytes,
    maxPeerMessageBytes: link?.sharedMaxBytes ?? Infinity,
    isCompact: link !== undefined,
    // A complete pull renews the lease, which a repair by IBLT does not.
    prefersPull: link !== undefined,
    withholdsWrites: publishAddress(state) !== undefined,
    jitter: gossip.controls.jitter
  }
  return updateGossip(state, { controls })
}

/** The state after a crash: only the replica, the settings and the options survive. */
export const recover = ({ gossip, options }: State, selection: Selection): State =>
  initial(gossip.store, gossip.settings, selection, options)
