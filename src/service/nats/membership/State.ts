/**
 * The state of the membership protocol at one node, and the helpers that its transitions share. Times are in ms of a
 * monotonic clock.
 */
import * as HashMap from "effect/HashMap"
import type * as HashSet from "effect/HashSet"
import * as Option from "effect/Option"
import type { NodeId } from "../../../node/protocol/Message.ts"
import * as FailureTimeout from "../FailureTimeout.ts"
import type { Discovery } from "./Discovery.ts"
import * as Members from "./Members.ts"
import type { Description, Here, Message } from "./Messages.ts"

/** The time between two heartbeats. */
export const heartbeatIntervalMs = 1000

/** The minimum time between two heartbeats that are sent to all nodes. */
const broadcastSpacingMs = 50

/** What a node knows from a peer's heartbeats. */
export interface Contact {
  /** When the peer's latest heartbeat arrived, and the `age` (the process's uptime) that it reported. */
  readonly heardMs: number
  readonly ageMs: number
  /** The latest time at which the peer's process can have started, by this node's clock. */
  readonly startedMs: number
  /**
   * How the peer's membership list differs from this node's, and the peer's `age` when that difference first appeared.
   *
   * The difference is the XOR of the two membership digests, so it stays the same when both nodes see the same change.
   * It is `"larger"` if the peer is the beacon (the first node on the ring) and has more members than this node. That
   * case needs its own value, because the XOR keeps changing while the sides of a partition rejoin.
   */
  readonly difference: number | "larger"
  readonly differenceAgeMs: number
}

/** A peer that must send a heartbeat soon, or will be declared dead. */
export interface Suspect {
  /**
   * How many rounds of probes it has missed. A round counts as more than one if this node was paused or its link is
   * slow, so the number may have a fraction.
   */
  readonly rounds: number
  /** When this node began to suspect it. */
  readonly sinceMs: number
}

/** A source of the initial sync: the latest process of some node name that has said that it has data. */
export interface Source {
  readonly process: string
  readonly hasLeftWithoutDisk: boolean
}

/** Which process of a peer was declared dead, and when. */
export interface Loss {
  readonly process: string
  readonly atMs: number
}

/** The state of the protocol at one node. */
export interface State {
  readonly members: Members.Members
  readonly own: Description
  /** See `Link.sources` and `Link.departedSources`. */
  readonly sources: ReadonlyMap<NodeId, Source>
  readonly startedMs: number
  readonly contacts: HashMap.HashMap<NodeId, Contact>
  readonly suspects: HashMap.HashMap<NodeId, Suspect>
  /** The peers that were recently declared dead, without having sent a leave message, and have not returned. */
  readonly lost: HashMap.HashMap<NodeId, Loss>
  /**
   * The peers that were in their initial sync when they were declared dead. Unlike `lost`, this is not cleared when the
   * last member leaves: this node may then have the only complete copy of the data that these peers need.
   */
  readonly lostJoiners: HashMap.HashMap<NodeId, Loss>
  /**
   * The peers that were declared dead without having said that they lack a disk, and have neither returned nor sent a
   * leave message since.
   */
  readonly lostPossibleDisks: HashSet.HashSet<NodeId>
  /** Whether this process has heard of a peer with a disk. */
  readonly hasSeenDisk: boolean
  /** The discovery in progress. Undefined once the node may assume that it knows all its peers. */
  readonly discovery: Discovery | undefined
  /**
   * Grows when a peer's process joins or leaves, when a peer becomes unresponsive or responds again, when a peer's
   * readiness changes, and when this node may have missed messages.
   */
  readonly epoch: number
  /**
   * When the next regular heartbeat is due, and when an extra heartbeat to all nodes is due. The latter is infinite if
   * none has been requested.
   */
  readonly heartbeatDueMs: number
  readonly broadcastDueMs: number
  /**
   * When each of these events last happened. `heardMs`: a peer's heartbeat was accepted. `returnedMs`: a heartbeat was
   * accepted after so long a gap that the peers may have declared this node dead.
   */
  readonly heardMs: number
  readonly returnedMs: number
  readonly broadcastMs: number
  readonly roundBeganMs: number
  readonly probedMs: number
  readonly rollCallMs: number
  readonly resyncMs: number
}

/** What has happened to a peer. */
export type Change = "joined" | "restarted" | "returned" | "left" | "lost"

/**
 * What a transition asks for: to send a message to one node or to all, to log a change of the members, or to end this
 * process because another process has its name.
 */
export type Output =
  | { readonly _tag: "Send"; readonly to: NodeId | undefined; readonly message: Message }
  | { readonly _tag: "Change"; readonly peer: NodeId; readonly change: Change }
  | { readonly _tag: "NameTaken" }

/** The next state, and its outputs. */
export type Transition = readonly [State, ReadonlyArray<Output>]

/** A message to one node, or to all. */
export const send = (to: NodeId | undefined, message: Message): Output => ({ _tag: "Send", to, message })

/** The value of a key, or undefined. */
export const lookUp = <A>(map: HashMap.HashMap<NodeId, A>, name: NodeId): A | undefined =>
  Option.getOrUndefined(HashMap.get(map, name))

/** A node's failure timeout: for how long it may send nothing before it is declared dead. */
export const failureTimeoutOf = (node: Description | undefined): number => node?.timeout_ms ?? FailureTimeout.defaultMs

/**
 * This node's heartbeat. During discovery the membership list is incomplete, so its size and digest (`view`) are left
 * out.
 *
 * `joinerCount` is 1 in a reply to a joining node that is not a member yet. The size then includes that node, which
 * uses the size to tell how many replies to expect.
 */
export const heartbeatOf = (
  { discovery, hasSeenDisk, members, own, startedMs }: State,
  nowMs: number,
  joinerCount = 0
): Here => ({
  type: "here",
  ...own,
  age: Math.round(nowMs - startedMs),
  ...(hasSeenDisk && { disk_seen: true }),
  ...(discovery === undefined && { view: [members.ring.length + joinerCount, members.digest] })
})

/**
 * A heartbeat with a challenge (`ask`), which the receiver must echo. The challenge is the present time, so the echo
 * shows how old the response is.
 */
export const challengeOf = (state: State, nowMs: number): Here => ({
  ...heartbeatOf(state, nowMs),
  ask: Math.floor(nowMs)
})

/** Schedules a heartbeat to all nodes. Calls that come close together share one heartbeat. */
export const broadcastHeartbeat = (state: State, nowMs: number): State => ({
  ...state,
  broadcastDueMs: Math.max(nowMs, state.broadcastMs + broadcastSpacingMs)
})

/** Removes a member. */
export const drop = (state: State, name: NodeId): State => ({
  ...state,
  members: Members.remove(state.members, name),
  contacts: HashMap.remove(state.contacts, name),
  suspects: HashMap.remove(state.suspects, name),
  epoch: state.epoch + 1
})
