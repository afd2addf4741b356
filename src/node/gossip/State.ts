/**
 * The state of the gossip protocol at one node: a component's slice of the node's state. docs/gossip/ALGORITHM.md
 * explains the terms, such as meeting, host, guest and list.
 *
 * Times come from two clocks. Meetings and digest comparisons use the meeting clock, on which all nodes roughly agree
 * (see data/MeetingClock.ts). Timeouts that concern only this node use its monotonic clock, `Env.now`.
 */
import * as Chunk from "effect/Chunk"
import * as HashMap from "effect/HashMap"
import type * as Component from "../runtime/parts/Component.ts"
import * as Steps from "../runtime/parts/Steps.ts"
import * as InitialSync from "../runtime/persistence/InitialSync.ts"
import type { Link } from "../runtime/cluster/Link.ts"
import type { NodeId } from "../protocol/Message.ts"
import type { Value } from "../protocol/Value.ts"
import type { Header } from "../protocol/Wire.ts"
import type { Backoff } from "./data/Backoff.ts"
import type { Bounds } from "./data/Batches.ts"
import * as Listed from "./data/Listed.ts"
import * as Digest from "./data/Digest.ts"
import * as MeetingClock from "./data/MeetingClock.ts"
import type { Item, Replica } from "./data/Replica.ts"
import type { Transfer } from "./data/Transfer.ts"
import * as Unacknowledged from "./data/Unacknowledged.ts"
import * as Unlisted from "./data/Unlisted.ts"
import type { WirePolicy } from "./Forwarding.ts"
import type { Sent } from "./Messages.ts"
import type { Selection, Topology } from "./Peers.ts"
import type { SettingsShape } from "./Settings.ts"

/** Counters since the node started. */
export interface Statistics {
  /** Broadcast requests of clients and of the node's other parts, duplicates included. */
  readonly broadcasts: number
  /** Messages sent to peers to spread values. */
  readonly gossipSent: number
}

/** The options that are fixed when a node starts. Its settings, in contrast, can be changed by `configure`. */
export interface Options {
  /**
   * Whether new items are published to all nodes, if the transport can do that. Otherwise they go to K random peers.
   */
  readonly publishes: boolean
  /** Whether the node accepts `configure`. */
  readonly isConfigurable: boolean
  /** How much of the heap the replica may take before clients' writes are refused. */
  readonly maxHeapBytes: number
  /** The message size limit, if the transport has no {@link Link}. Otherwise the link reports the limit. */
  readonly maxMessageBytes: number
  /** Whether the node has a journal. */
  readonly isDurable: boolean
  /** The program's forwarding policy. Default: every new item goes to K peers. */
  readonly policy?: WirePolicy | undefined
}

/** The options of a node under Maelstrom. */
export const defaultOptions: Options = {
  publishes: false,
  isConfigurable: true,
  maxHeapBytes: Infinity,
  maxMessageBytes: Infinity,
  isDurable: false
}

/** A node that has sent an arrival to this node, as the host of a meeting. */
export interface Guest {
  readonly name: NodeId
  /** How long after the beginning of the meeting the arrival came. */
  readonly latenessMs: number
}

/** The meeting that this node is hosting: from the first arrival until it sends the list. */
export interface Hosting {
  readonly beginMs: number
  /** How long after `beginMs` the host sends the list. */
  readonly waitMs: number
  /** Whether `waitMs` is a guess: the latencies are unknown, or they have changed. */
  readonly isGuess: boolean
  readonly guests: ReadonlyArray<Guest>
  /**
   * Items that guests have brought although they are already listed at this node. Those guests must have missed the
   * earlier list, so this list repeats the items.
   */
  readonly repeats: ReadonlyArray<Item>
  /**
   * The waits that guests have reported in `needed`. Each of these guests hosted an earlier meeting, and found out only
   * after sending its list how long it should have waited.
   */
  readonly reportedMs: ReadonlyArray<number>
}

/** The last meeting that this node has hosted. */
export interface Hosted {
  readonly beginMs: number
  /** How many lists this node has sent for the meeting. It sends a further list if it reopens the meeting. */
  readonly lists: number
  /** How many guests came in time for one of these lists. */
  readonly inTime: number
  /** For each guest, in time or not: how long after `beginMs` it arrived. */
  readonly latenessesMs: ReadonlyArray<number>
  /** Whether a guest has missed the list, and this node has not yet reported that to another host. */
  readonly hasReport: boolean
}

/** The `Hosted` of a node that has not hosted a meeting yet. */
export const neverHosted: Hosted = { beginMs: -Infinity, lists: 0, inTime: 0, latenessesMs: [], hasReport: false }

/** What a node knows about meetings. */
export interface Meetings {
  /** When the next meeting that this node attends begins; undefined while it has nothing to bring. */
  readonly dueMs: number | undefined
  /** Whether this node skipped the meeting before `dueMs`, because it would have arrived too late. */
  readonly hasMissed: boolean
  readonly hosting: Hosting | undefined
  readonly hosted: Hosted
  /** How long a host waits; undefined until a host has measured it. */
  readonly waitMs: number | undefined
  readonly listed: Listed.Listed
}

/**
 * Peers that have answered this host's list with the same digest, which differs from the host's. They all lack the same
 * items, so the host reconciles with only the first peer, and sends the same items to the others.
 */
export interface Group {
  /** The digest of these peers, as of the same time as the digest in the host's list. */
  readonly confirmed: Digest.AsOf
  /** The peer with which the host reconciles. */
  readonly first: NodeId
  readonly others: ReadonlyArray<NodeId>
  /** The hashes of the items that the host has sent to the group so far. */
  readonly sent: ReadonlyArray<number>
  readonly expiresMs: number
}

/** The state of digest comparisons, and of repair by IBLT (invertible Bloom lookup table). */
export interface Repair {
  /** When to compare digests next. Undefined until the node has learned an item or scheduled a comparison. */
  readonly backoff: Backoff | undefined
  /**
   * After starting a repair, the node starts no other until this time. Further digests that differ most likely show the
   * same lost message.
   */
  readonly busyUntilMs: number
  /**
   * The host whose list started the present repair, if a list did. All other nodes have already been sent the items
   * that this host supplies, so the node stores those items as listed.
   */
  readonly host: NodeId | undefined
  readonly groups: ReadonlyArray<Group>
  /** At least this many of the replica's items have already been added to its IBLT. */
  readonly prepared: number
}

/** A peer to pull from, and what caused the pull. */
export interface PullTarget {
  readonly peer: NodeId
  /**
   * Set if the cause is that the two nodes' digests as of this time differed. Queued messages can cause such a
   * difference too, so the node compares the digests again when the first page arrives.
   */
  readonly upToMs?: number | undefined
  /** Set if the peer waits for an acknowledgement of the complete pull. */
  readonly ackId?: number | undefined
  /** Whether this node invites the peer to pull in turn, if their digests still differ after the pull. */
  readonly mayOffer: boolean
  /** Whether this pull has replaced an active pull that got no answer. If so, it cannot be replaced itself. */
  readonly hasPreempted?: boolean
}

/** A pull in progress. A page is one response of the peer. Times are in ms of `Env.now`. */
export interface Pull extends PullTarget {
  readonly beganMs: number
  readonly transfer: Transfer
  /**
   * The one request that is outstanding. `roundTripMs` is how long the previous page took to arrive. It is 0 if there
   * was no previous page, or if that page had no items.
   */
  readonly request: Readonly<Record<"id" | "sentMs" | "retries" | "roundTripMs", number>>
  /** When the request times out. Once all pages have arrived: when the next batch of removals is merged. */
  readonly dueMs: number
}

/** The state of repair by pull. */
export interface Pulls {
  readonly active: Pull | undefined
  readonly queue: ReadonlyArray<PullTarget>
  readonly lastRequestId: number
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

/** The state of this node's replica from which it serves all pages of one peer's pull. */
export interface Snapshot {
  readonly peer: NodeId
  readonly store: Replica
  /** In ms of `Env.now`. */
  readonly expiresMs: number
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

/**
 * New items that are held back until the node has handled the rest of its chunk of input, so that it can forward them
 * in one batch.
 */
export interface Unforwarded {
  readonly items: Chunk.Chunk<Item>
  /** The peer that they came from; undefined for a client. */
  readonly sender: NodeId | undefined
  readonly sendTo: ReadonlyArray<NodeId>
  /** When forwarding ends; infinite if it does not. */
  readonly untilMs: number
  /** The header that a forwarding policy has given them. */
  readonly header?: Value | undefined
}

/** A new item that is held back in the same way, with a forwarding policy's decision about it. */
export interface Decided extends Pick<Unforwarded, "sender" | "untilMs" | "header"> {
  readonly item: Item
  /** How many peers to choose, or the peers. */
  readonly peers: number | ReadonlyArray<NodeId>
}

/** The state of publishing. Times are in ms of `Env.now`. */
export interface Publishing {
  /** The items of the next batch. */
  readonly items: Chunk.Chunk<Item>
  readonly bytes: number
  /** When the last batch was sent, and how many items it had. */
  readonly sentMs: number
  readonly sentCount: number
  /**
   * The share by which this node lengthens its interval between comparisons. It is 0 at the first node of the
   * membership, so that node publishes its digest first, and the other nodes need not publish theirs.
   */
  readonly jitter: number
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

/** What a node knows, and how it spreads it. */
export interface State {
  readonly store: Replica
  /**
   * Whether the node is out of memory: since its last complete pull, it has dropped items from peers for lack of
   * memory.
   */
  readonly isFull: boolean
  readonly settings: SettingsShape
  readonly options: Options
  readonly statistics: Statistics
  /** Chooses the peers to which the node sends next. */
  readonly selection: Selection
  /** The transport's latest report on its connection; undefined under Maelstrom. */
  readonly link: Link | undefined
  /** When this process got its first link, by the meeting clock. Clients detect a restart by it. */
  readonly startedMs: number | undefined
  readonly clock: MeetingClock.MeetingClock
  readonly unforwarded: ReadonlyArray<Unforwarded>
  readonly decided: Chunk.Chunk<Decided>
  readonly publishing: Publishing
  readonly unlisted: Unlisted.Unlisted
  readonly meetings: Meetings
  readonly repair: Repair
  readonly pulls: Pulls
  /** Undefined once the node has caught up, and always without a link. */
  readonly catchUp: CatchUp | undefined
  /** The progress of the initial sync (see CatchUp.ts). A node without a link needs none, so it counts as done. */
  readonly initialSync: InitialSync.InitialSync
  readonly lease: Lease
  /** The snapshots that peers are pulling from, the least recently used first. */
  readonly snapshots: ReadonlyArray<Snapshot>
  readonly delivery: Delivery
  readonly readers: ReadonlyArray<Reader>
}

/** The next state, and what is to be sent. */
export type Step = Component.Step<State, Sent>

/** What a node does with a message. */
export type Transition = (state: State, received: Component.Received<unknown>, env: Component.Env) => Step

/** `Steps.andThen` for the steps of the gossip protocol. */
export const andThen = Steps.andThen<State, Sent>

/** The `Meetings` of a node before its first meeting. */
export const noMeetings: Meetings = {
  dueMs: undefined,
  hasMissed: false,
  hosting: undefined,
  hosted: neverHosted,
  waitMs: undefined,
  listed: Listed.none
}

/** The `Repair` of a node before its first comparison. */
export const noRepair: Repair = { backoff: undefined, busyUntilMs: -Infinity, host: undefined, groups: [], prepared: 0 }

/** The retransmission timeout before a round trip was measured. */
export const initialTimeoutMs = 1000

/**
 * The state of a node that starts with this replica. All its items count as listed, so it brings none to a meeting. If
 * peers lack some of them, anti-entropy finds that out.
 */
export const initial = (
  store: Replica,
  settings: SettingsShape,
  selection: Selection,
  options: Options = defaultOptions
): State => ({
  store,
  isFull: false,
  settings,
  options,
  statistics: { broadcasts: 0, gossipSent: 0 },
  selection,
  link: undefined,
  startedMs: undefined,
  clock: MeetingClock.unread,
  unforwarded: [],
  decided: Chunk.empty(),
  publishing: { items: Chunk.empty(), bytes: 0, sentMs: -Infinity, sentCount: 0, jitter: 0 },
  unlisted: Unlisted.none,
  meetings: noMeetings,
  repair: noRepair,
  pulls: { active: undefined, queue: [], lastRequestId: 0, timeouts: 0, pausedUntilMs: 0 },
  catchUp: undefined,
  initialSync: InitialSync.done,
  lease: { verifiedMs: -Infinity, askedMs: -Infinity, lags: new Map(), backlogs: new Map() },
  snapshots: [],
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

/** The state with fields of its meetings replaced. */
export const updateMeetings = (state: State, changes: Partial<Meetings>): State =>
  update(state, { meetings: { ...state.meetings, ...changes } })

/** The state with fields of its repair replaced. */
export const updateRepair = (state: State, changes: Partial<Repair>): State =>
  update(state, { repair: { ...state.repair, ...changes } })

/** The state with fields of its pulls replaced. */
export const updatePulls = (state: State, changes: Partial<Pulls>): State =>
  update(state, { pulls: { ...state.pulls, ...changes } })

/** The state with fields of its lease replaced. */
export const updateLease = (state: State, changes: Partial<Lease>): State =>
  update(state, { lease: { ...state.lease, ...changes } })

/** The state with fields of its delivery replaced. */
export const updateDelivery = (state: State, changes: Partial<Delivery>): State =>
  update(state, { delivery: { ...state.delivery, ...changes } })

/** Counts messages that were sent to spread values. */
export const countSent = (state: State, messages: number): State => {
  if (messages === 0) return state
  const { broadcasts, gossipSent } = state.statistics
  return update(state, { statistics: { broadcasts, gossipSent: gossipSent + messages } })
}

/** Counts a client's write. */
export const countWrite = (state: State): State => {
  const { broadcasts, gossipSent } = state.statistics
  return update(state, { statistics: { broadcasts: broadcasts + 1, gossipSent } })
}

/** The largest message that the transport carries at present. */
export const maxMessageBytes = ({ link, options }: State): number => link?.maxBytes ?? options.maxMessageBytes

/** The size limit of a message that has to reach every node. */
export const maxSharedBytes = (state: State): number =>
  Math.min(maxMessageBytes(state), state.link?.sharedMaxBytes ?? Infinity)

/** How large this node's messages may be. */
export const boundsOf = (state: State): Bounds => {
  const { message_bytes, message_values } = state.settings
  return { message_values, message_bytes: Math.min(message_bytes, maxSharedBytes(state)) }
}

/** The address to which new items are published; undefined if they go to K random peers. */
export const publishAddress = ({ link, options }: State): NodeId | undefined =>
  options.publishes ? link?.all : undefined

/** The items that this node has, but that have not been sent to all nodes yet. Comparisons exclude them. */
export const inFlight = ({ publishing, unlisted }: State): ReadonlyArray<Item> => [
  ...Unlisted.items(unlisted),
  ...publishing.items
]

/**
 * The digest of the items that were listed at this node up to the time `up_to`. Undefined if the node can no longer
 * compute its digest as of that time.
 */
export const digestAsOf = (state: State, up_to: number): Digest.AsOf | undefined => {
  const all = Digest.without(state.store.digest, Digest.unionAll(inFlight(state)))
  const digest = Listed.asOf(state.meetings.listed, all, up_to)
  return digest === undefined ? undefined : { up_to, count: digest.count, sum: digest.sum }
}

/** The state after a `topology` message. */
export const withTopology = (state: State, topology: Topology, env: Component.Env): State =>
  update(state, { selection: state.selection.withTopology(topology, env) })

/** The state after a crash: only the replica, the settings and the options survive. */
export const recover = ({ options, settings, store }: State, selection: Selection): State =>
  initial(store, settings, selection, options)

/**
 * Checks two invariants of docs/gossip/ALGORITHM.md after a step, and returns one sentence for each violation:
 * - Invariant 2: every item is either listed or unlisted.
 * - Invariant 3: unlisted items are brought to a meeting.
 */
export const violations = (before: State, after: State): ReadonlyArray<string> => {
  const { meetings, store, unlisted } = after
  const found: Array<string> = []
  if (unlisted !== before.unlisted || meetings.listed !== before.meetings.listed) {
    const items = Unlisted.items(unlisted)
    if (new Set(items.map(({ hash }) => hash)).size < items.length) found.push("a value is unlisted twice")
    found.push(...Listed.violations(before.meetings.listed, meetings.listed, items, store.digest.count))
  }
  if (unlisted.length > 0 && meetings.dueMs === undefined && meetings.hosting === undefined) {
    found.push("values are unlisted, but no meeting is due")
  }
  return found
}
