/**
 * The state of the gossip protocol at one node: one immutable value. docs/gossip/ALGORITHM.md explains the terms, such
 * as meeting, host, guest and list.
 *
 * Times come from two clocks. Meetings and digest comparisons use the meeting clock, on which all nodes roughly agree
 * (see data/MeetingClock.ts). Timeouts that concern only this node use its monotonic clock, `Env.now`.
 */
import * as Chunk from "effect/Chunk"
import type * as Component from "../runtime/parts/Component.ts"
import type { NodeId } from "../protocol/Message.ts"
import type { Value } from "../protocol/Value.ts"
import type { Backoff } from "./data/Backoff.ts"
import type { Bounds } from "./data/Batches.ts"
import * as Listed from "./data/Listed.ts"
import * as Digest from "./data/Digest.ts"
import * as MeetingClock from "./data/MeetingClock.ts"
import type { Item, Replica } from "./data/Replica.ts"
import type { Transfer } from "./data/Transfer.ts"
import * as Unlisted from "./data/Unlisted.ts"
import type { WirePolicy } from "./Forwarding.ts"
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
  /** Whether the node accepts `configure`. */
  readonly isConfigurable: boolean
  /** How much of the heap the replica may take before clients' writes are refused. */
  readonly maxHeapBytes: number
  /** The size limit of a message. */
  readonly maxMessageBytes: number
  /** The program's forwarding policy. Default: every new item goes to K peers. */
  readonly policy?: WirePolicy | undefined
}

/** The options of a node under Maelstrom. */
export const defaultOptions: Options = { isConfigurable: true, maxHeapBytes: Infinity, maxMessageBytes: Infinity }

/**
 * What gossip's caller (see Step.ts) may change between two steps. Under Maelstrom, all controls keep their defaults.
 */
export interface Controls {
  /** The size limit of a message, in place of `Options.maxMessageBytes`. A pull tells its peer this limit. */
  readonly maxMessageBytes: number | undefined
  /** The smallest size limit of a message among the peers. */
  readonly maxPeerMessageBytes: number
  /** Whether messages are printed without white space. */
  readonly isCompact: boolean
  /** Whether even a small difference is repaired by a pull, instead of an IBLT. */
  readonly prefersPull: boolean
  /** Whether the caller sends clients' writes to all nodes itself. Gossip then only stores them, as `withheld`. */
  readonly withholdsWrites: boolean
  /** The share by which the node lengthens its interval between digest comparisons. */
  readonly jitter: number
}

const defaultControls: Controls = {
  maxMessageBytes: undefined,
  maxPeerMessageBytes: Infinity,
  isCompact: false,
  prefersPull: false,
  withholdsWrites: false,
  jitter: 0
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
  /** Whether this node invites the peer to pull in turn, if their digests still differ after the pull. */
  readonly mayOffer: boolean
  /** Whether the pull ends if the first request times out. Default: that request is retried, like all others. */
  readonly failsFast?: boolean
}

/** A pull in progress. A page is one response of the peer. Times are in ms of `Env.now`. */
export interface Pull extends PullTarget {
  readonly beganMs: number
  readonly transfer: Transfer
  /** The one request that is outstanding. `baseTimeoutMs` is the timeout of its first attempt, before any bounds. */
  readonly request: Readonly<Record<"id" | "sentMs" | "retries" | "baseTimeoutMs", number>>
  /** When the request times out. Once all pages have arrived: when the next batch of removals is merged. */
  readonly dueMs: number
}

/** The state of this node's replica from which it serves all pages of one peer's pull. */
export interface Snapshot {
  readonly peer: NodeId
  readonly store: Replica
  /** In ms of `Env.now`. */
  readonly expiresMs: number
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
  readonly controls: Controls
  readonly statistics: Statistics
  /** Chooses the peers to which the node sends next. */
  readonly selection: Selection
  readonly clock: MeetingClock.MeetingClock
  readonly unforwarded: ReadonlyArray<Unforwarded>
  readonly decided: Chunk.Chunk<Decided>
  /** Clients' items that the caller has yet to send. See `Controls.withholdsWrites`. */
  readonly withheld: Chunk.Chunk<Item>
  readonly unlisted: Unlisted.Unlisted
  readonly meetings: Meetings
  readonly repair: Repair
  /** The pull that is under way. */
  readonly pull: Pull | undefined
  /** The id of the last `gossip_pull` that this node has sent. */
  readonly lastPullId: number
  /** The snapshots that peers are pulling from, the least recently used first. */
  readonly snapshots: ReadonlyArray<Snapshot>
}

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
  controls: defaultControls,
  statistics: { broadcasts: 0, gossipSent: 0 },
  selection,
  clock: MeetingClock.unread,
  unforwarded: [],
  decided: Chunk.empty(),
  withheld: Chunk.empty(),
  unlisted: Unlisted.none,
  meetings: noMeetings,
  repair: noRepair,
  pull: undefined,
  lastPullId: 0,
  snapshots: []
})

/** The state with some fields replaced. A literal is faster, so the updates that every write makes use one. */
export const update = (state: State, changes: Partial<State>): State => ({ ...state, ...changes })

/** The state with fields of its meetings replaced. */
export const updateMeetings = (state: State, changes: Partial<Meetings>): State =>
  update(state, { meetings: { ...state.meetings, ...changes } })

/** The state with fields of its repair replaced. */
export const updateRepair = (state: State, changes: Partial<Repair>): State =>
  update(state, { repair: { ...state.repair, ...changes } })

/** Counts messages that were sent to spread values. */
export const countSent = (state: State, messages: number): State => {
  if (messages === 0) return state
  const { broadcasts, gossipSent } = state.statistics
  return update(state, { statistics: { broadcasts, gossipSent: gossipSent + messages } })
}

/** Counts a client's write. */
export const countWrite = (state: State): State => {
  const { broadcasts, gossipSent } = state.statistics
  return { ...state, statistics: { broadcasts: broadcasts + 1, gossipSent } }
}

/** The largest message that the transport carries at present. */
export const maxMessageBytes = ({ controls, options }: State): number =>
  controls.maxMessageBytes ?? options.maxMessageBytes

/** The size limit of a message that has to reach every node. */
export const maxSharedBytes = (state: State): number =>
  Math.min(maxMessageBytes(state), state.controls.maxPeerMessageBytes)

/** How large this node's messages may be. */
export const boundsOf = (state: State): Bounds => {
  const { message_bytes, message_values } = state.settings
  return { message_values, message_bytes: Math.min(message_bytes, maxSharedBytes(state)) }
}

/** The items that this node has, but that have not been sent to all nodes yet. Comparisons exclude them. */
export const inFlight = ({ unlisted, withheld }: State): ReadonlyArray<Item> => [
  ...Unlisted.items(unlisted),
  ...withheld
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

/** Whether a peer's digest equals this node's digest as of the same time. */
export const hasDigest = (state: State, theirs: Digest.AsOf): boolean => {
  const ours = digestAsOf(state, theirs.up_to)
  return ours !== undefined && Digest.equals(ours, theirs)
}

/** The state after a `topology` message. */
export const withTopology = (state: State, topology: Topology, env: Component.Env): State =>
  update(state, { selection: state.selection.withTopology(topology, env) })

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
