/**
 * The state of the gossip protocol at one node: a component's slice of the node's state.
 *
 * Meetings and comparisons go by the meeting clock, which all nodes share. Timeouts that concern this node alone go by `Env.now`.
 */
import * as Chunk from "effect/Chunk"
import * as HashMap from "effect/HashMap"
import type * as Component from "../runtime/parts/Component.ts"
import * as InitialSync from "../runtime/persistence/InitialSync.ts"
import type { Link } from "../runtime/transport/Link.ts"
import type { NodeId } from "../protocol/Message.ts"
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
import type { Sent } from "./Messages.ts"
import type { Selection } from "./Peers.ts"
import type { SettingsShape } from "./Settings.ts"

/** Counters since the node started. */
export interface Statistics {
  /** Broadcast requests of clients and of the node's other parts, duplicates included. */
  readonly broadcasts: number
  /** Messages sent to peers to spread values. */
  readonly gossipSent: number
}

/** What is fixed when a node starts, unlike its settings. */
export interface Options {
  /** Whether new items are published to all, where the transport can do that. Otherwise they go to K random peers. */
  readonly publishes: boolean
  /** Whether the node accepts `configure`. */
  readonly isConfigurable: boolean
  /** How much of the heap the replica may take before clients' writes are refused. */
  readonly maxHeapBytes: number
  /** The message size limit of a transport without a {@link Link}. A link reports its own. */
  readonly maxMessageBytes: number
  /** Whether the node has a journal. */
  readonly isDurable: boolean
}

/** The options of a node under Maelstrom. */
export const defaultOptions: Options = {
  publishes: false,
  isConfigurable: true,
  maxHeapBytes: Infinity,
  maxMessageBytes: Infinity,
  isDurable: false
}

/** A node that has sent an arrival to this one. */
export interface Guest {
  readonly name: NodeId
  /** How long after the beginning of the meeting the arrival came. */
  readonly latenessMs: number
}

/** The meeting that this node is hosting: from the first arrival until it sends the list. */
export interface Hosting {
  readonly beginMs: number
  /** How long after the beginning it sends the list. */
  readonly waitMs: number
  /** Whether `waitMs` is a guess: the latencies are unknown, or they have changed. */
  readonly isGuess: boolean
  readonly guests: ReadonlyArray<Guest>
  /** Listed items that guests have brought: no list that names them has reached these guests. */
  readonly repeats: ReadonlyArray<Item>
  /** How long other hosts should have waited. They found that out too late, and report it as guests. */
  readonly reportedMs: ReadonlyArray<number>
}

/** The last meeting that this node has hosted. */
export interface Hosted {
  readonly beginMs: number
  /** How many times it has sent a list. */
  readonly lists: number
  /** How many guests came in time for one of these. */
  readonly inTime: number
  /** The lateness of each guest, in time or not. */
  readonly latenessesMs: ReadonlyArray<number>
  /** Whether a guest has missed the list, and this node has not yet reported that to another host. */
  readonly hasReport: boolean
}

/** A node that has hosted no meeting. */
export const neverHosted: Hosted = { beginMs: -Infinity, lists: 0, inTime: 0, latenessesMs: [], hasReport: false }

/** What a node knows about meetings. */
export interface Meetings {
  /** When the next meeting that this node attends begins; undefined while it has nothing to bring. */
  readonly dueMs: number | undefined
  /** Whether it was too late for the meeting before that one. */
  readonly hasMissed: boolean
  readonly hosting: Hosting | undefined
  readonly hosted: Hosted
  /** How long a host waits; undefined until a host has measured it. */
  readonly waitMs: number | undefined
  readonly listed: Listed.Listed
}

/**
 * Peers that have the same digest, which differs from the one in this host's list. They all lack what the first of them
 * lacks.
 */
export interface Group {
  /** Their digest, as of the time of the host's. */
  readonly confirmed: Digest.AsOf
  /** The one with which the host reconciles. */
  readonly first: NodeId
  readonly others: ReadonlyArray<NodeId>
  /** The hashes of what they were sent so far. */
  readonly sent: ReadonlyArray<number>
  readonly expiresMs: number
}

/** The state of comparisons, and of repair by IBLTs. */
export interface Repair {
  /** Undefined until something was received or sent. */
  readonly backoff: Backoff | undefined
  /** Other digest mismatches are ignored until then, because they most likely show the same loss. */
  readonly busyUntilMs: number
  /** The host whose digest showed the difference. What it sends was listed to everybody else. */
  readonly host: NodeId | undefined
  readonly groups: ReadonlyArray<Group>
  /** For at least this many items, the work of the replica's IBLT is done. */
  readonly prepared: number
}

/** A bulk transfer to a node before 0.3.0. Such a node cannot pull, so the values are pushed, one page per tick. */
export interface Push {
  readonly peer: NodeId
  readonly hashes: ReadonlyArray<number>
  /** How many of them were sent. */
  readonly sent: number
  /** In ms of `Env.now`. */
  readonly dueMs: number
}

/** A reason to pull from a peer. */
export interface PullTarget {
  readonly peer: NodeId
  /** Set if digests as of this time differed. That may have been a false alarm, so the first page checks it again. */
  readonly upToMs?: number | undefined
  /** Set if the peer waits for an acknowledgement of the complete pull. */
  readonly ackId?: number | undefined
  /** Whether this node then invites the peer to pull in turn, if their digests still differ. */
  readonly mayOffer: boolean
  /** Whether it has preempted a pull that got no answer. */
  readonly hasPreempted?: boolean
}

/** A pull in progress. Times are in ms of `Env.now`. */
export interface Pull extends PullTarget {
  readonly beganMs: number
  readonly transfer: Transfer
  /** The one request that is outstanding. `roundTripMs` is how long the page before it took; 0 if that is no guide. */
  readonly request: Readonly<Record<"id" | "sentMs" | "retries" | "roundTripMs", number>>
  /** When the request times out, or the next removals are merged. */
  readonly dueMs: number
}

/** The state of repair by pull. */
export interface Pulls {
  readonly active: Pull | undefined
  readonly queue: ReadonlyArray<PullTarget>
  readonly lastRequestId: number
  /** How many requests have timed out since the last page of a peer that was current. */
  readonly timeouts: number
  /** A full node does not look for room before this time, in ms of `Env.now`. */
  readonly restUntilMs: number
}

/** The progress of a node that has joined or reconnected, and has not caught up yet. */
export interface CatchUp {
  /** Peers from which it has pulled everything, but which were not current themselves. */
  readonly pulled: ReadonlyArray<NodeId>
  /** How often each peer has restarted meanwhile. */
  readonly restarts: ReadonlyMap<NodeId, number>
  /** The peers of the pulls that have timed out since the last page of a peer not in `pulled`, the latest last. */
  readonly failed: ReadonlyArray<NodeId>
  /** How often the timeout of a request has been doubled since the last page, in case this node's own link is slow. */
  readonly backoffExponent: number
  /** Whether its initial sync has run out of peers, and waits for a source to return. */
  readonly hasLostSources: boolean
  /** It begins no pull before this time, in ms of `Env.now`. */
  readonly notBeforeMs: number
}

/** When repair should have brought what a peer has, and when the peer last showed that it is ahead. */
export interface Lag {
  readonly overdueMs: number
  readonly shownMs: number
  /** The labels of the peer's items that no message to this node can carry. */
  readonly tooLarge: ReadonlyArray<string>
}

/** The evidence of whether a node is current. Times are in ms of `Env.now`. */
export interface Lease {
  /** The node has everything that some peer had at this time, as a pull or an equal digest has shown. */
  readonly verifiedMs: number
  /** When it last asked a peer for such a proof. */
  readonly askedMs: number
  readonly lags: ReadonlyMap<NodeId, Lag>
  /** The peers of whose backlog this node has fetched only a part, each with its digest at that time. */
  readonly backlogs: ReadonlyMap<NodeId, Digest.Digest>
}

/** The state of the replica from which a peer is pulling. */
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
  /** When the node gives up, in ms of `Env.now`; undefined once it may leave. */
  readonly deadlineMs: number | undefined
}

/** How far this node's writes have reached its peers. Only a node with a link keeps track. */
export interface Delivery {
  readonly unacknowledged: Unacknowledged.Unacknowledged
  /** When it retransmits, in ms of `Env.now`; undefined while everything is acknowledged. */
  readonly retryMs: number | undefined
  /** How many retransmissions in a row went unanswered. */
  readonly retries: number
  /** For each peer without a disk, how many writes it has acknowledged. They are unacknowledged again when its process ends. */
  readonly volatileCopies: HashMap.HashMap<NodeId, number>
  /** The id of the offer that covers what was replayed from the journal; undefined if nothing was. */
  readonly replayOfferId: number | undefined
  readonly hasHadPeers: boolean
  /** Since when it has had peers without a gap, in ms of `Env.now`; undefined while it has none. */
  readonly hasPeersSinceMs: number | undefined
  /** Since when it cannot be sure that it is the only node, in ms of `Env.now`; undefined while it is sure. */
  readonly expectsPeersSinceMs: number | undefined
  readonly drain: Drain | undefined
}

/** New items that wait for the rest of their input chunk, to be forwarded in one batch. */
export interface Unforwarded {
  readonly items: Chunk.Chunk<Item>
  /** The peer that they came from; undefined for a client. */
  readonly sender: NodeId | undefined
  readonly sendTo: ReadonlyArray<NodeId>
  /** When forwarding ends; infinite if it does not. */
  readonly untilMs: number
}

/** The state of publishing. Times are in ms of `Env.now`. */
export interface Publishing {
  /** The next batch. */
  readonly items: Chunk.Chunk<Item>
  readonly bytes: number
  /** When the last batch was sent, and how many items it had. */
  readonly sentMs: number
  readonly sentCount: number
  /** Lengthens this node's comparison interval by this share, so that the first node compares and the others need not. */
  readonly jitter: number
}

/** A client's long poll. */
export interface Reader {
  readonly request: Header
  readonly after: number
  readonly limit: number | undefined
  /** Both in ms of `Env.now`. */
  readonly deadlineMs: number
  readonly notBeforeMs: number
}

/** What a node knows, and how it spreads it. */
export interface State {
  readonly store: Replica
  /** Whether items of peers were dropped for lack of memory since the last complete pull. */
  readonly isFull: boolean
  readonly settings: SettingsShape
  readonly options: Options
  readonly statistics: Statistics
  /** Chooses the peers that are sent to next. */
  readonly selection: Selection
  /** The transport's latest report on its connection; undefined under Maelstrom. */
  readonly link: Link | undefined
  readonly clock: MeetingClock.MeetingClock
  readonly unforwarded: ReadonlyArray<Unforwarded>
  readonly publishing: Publishing
  readonly unlisted: Unlisted.Unlisted
  readonly meetings: Meetings
  readonly repair: Repair
  readonly pushes: ReadonlyArray<Push>
  readonly pulls: Pulls
  /** Undefined once the node has caught up, and always without a link. */
  readonly catchUp: CatchUp | undefined
  /** Always done without a link. */
  readonly initialSync: InitialSync.InitialSync
  readonly lease: Lease
  /** The least recently used first. */
  readonly snapshots: ReadonlyArray<Snapshot>
  readonly delivery: Delivery
  readonly readers: ReadonlyArray<Reader>
}

/** The next state, and what is to be sent. */
export type Step = Component.Step<State, Sent>

/** What a node does with a message. */
export type Transition = (state: State, received: Component.Received<unknown>, env: Component.Env) => Step

/** Takes a further step, and keeps the outputs of both. */
export const andThen = ([state, outputs]: Step, next: (state: State) => Step): Step => {
  const [after, more] = next(state)
  return [after, more.length === 0 ? outputs : [...outputs, ...more]]
}

/** A node before its first meeting. */
export const noMeetings: Meetings = {
  dueMs: undefined,
  hasMissed: false,
  hosting: undefined,
  hosted: neverHosted,
  waitMs: undefined,
  listed: Listed.none
}

/** A node before its first comparison. */
export const noRepair: Repair = { backoff: undefined, busyUntilMs: -Infinity, host: undefined, groups: [], prepared: 0 }

/** The retransmission timeout before a round trip was measured. */
export const initialTimeoutMs = 1000

/** A node that starts with this replica. All its items count as listed: anti-entropy finds what peers lack. */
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
  clock: MeetingClock.unread,
  unforwarded: [],
  publishing: { items: Chunk.empty(), bytes: 0, sentMs: -Infinity, sentCount: 0, jitter: 0 },
  unlisted: Unlisted.none,
  meetings: noMeetings,
  repair: noRepair,
  pushes: [],
  pulls: { active: undefined, queue: [], lastRequestId: 0, timeouts: 0, restUntilMs: 0 },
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
    hasPeersSinceMs: undefined,
    expectsPeersSinceMs: undefined,
    drain: undefined
  },
  readers: []
})

/**
 * A state with some fields replaced. It is copied field by field, here and below, because Node 20 takes 300 ns for a spread that
 * replaces a field, and gives the result a hidden class of its own. A busy node does this several times a message.
 */
export const update = (state: State, changes: Partial<State>): State => Object.assign(copy(state), changes)

const copy = (state: State): State => ({
  store: state.store,
  isFull: state.isFull,
  settings: state.settings,
  options: state.options,
  statistics: state.statistics,
  selection: state.selection,
  link: state.link,
  clock: state.clock,
  unforwarded: state.unforwarded,
  publishing: state.publishing,
  unlisted: state.unlisted,
  meetings: state.meetings,
  repair: state.repair,
  pushes: state.pushes,
  pulls: state.pulls,
  catchUp: state.catchUp,
  initialSync: state.initialSync,
  lease: state.lease,
  snapshots: state.snapshots,
  delivery: state.delivery,
  readers: state.readers
})

/** The state with fields of its meetings replaced. */
export const updateMeetings = (state: State, changes: Partial<Meetings>): State => {
  const { dueMs, listed, hasMissed, hosted, hosting, waitMs } = state.meetings
  return update(state, { meetings: Object.assign({ dueMs, hasMissed, hosting, hosted, waitMs, listed }, changes) })
}

/** The state with fields of its repair replaced. */
export const updateRepair = (state: State, changes: Partial<Repair>): State => {
  const { backoff, busyUntilMs, groups, host, prepared } = state.repair
  return update(state, { repair: Object.assign({ backoff, busyUntilMs, host, groups, prepared }, changes) })
}

/** The state with fields of its pulls replaced. */
export const updatePulls = (state: State, changes: Partial<Pulls>): State =>
  update(state, { pulls: { ...state.pulls, ...changes } })

/** The state with fields of its lease replaced. */
export const updateLease = (state: State, changes: Partial<Lease>): State =>
  update(state, { lease: { ...state.lease, ...changes } })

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

/** The digest of what was listed at this node up to a time; undefined if that is not known any more. */
export const digestAsOf = (state: State, up_to: number): Digest.AsOf | undefined => {
  const all = Digest.without(state.store.digest, Digest.unionAll(inFlight(state)))
  const digest = Listed.asOf(state.meetings.listed, all, up_to)
  return digest === undefined ? undefined : { up_to, count: digest.count, sum: digest.sum }
}

/** The state after a crash: the replica and the settings have survived. */
export const recover = ({ options, settings, store }: State, selection: Selection): State =>
  initial(store, settings, selection, options)

/**
 * The invariants of docs/ALGORITHM.md that a step has broken at one node, one sentence each: every item is either listed or
 * unlisted (2), and unlisted items are brought to a meeting (3).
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
