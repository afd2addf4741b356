/**
 * The state of the membership protocol at one node, and what its transitions share. Times are in ms of a monotonic clock.
 */
import * as HashMap from "effect/HashMap"
import * as Option from "effect/Option"
import type { NodeId } from "../../../node/protocol/Message.ts"
import * as FailureTimeout from "../FailureTimeout.ts"
import type { Discovery } from "./Discovery.ts"
import * as Members from "./Members.ts"
import type { Description, Here, Message } from "./Messages.ts"

/** The time between two heartbeats. */
export const heartbeatIntervalMs = 1000

/** The least time between two heartbeats to all. */
const broadcastSpacingMs = 50

/** What a node knows from a peer's heartbeats. */
export interface Contact {
  /** When the latest came, and its `age`. */
  readonly heardMs: number
  readonly ageMs: number
  /** The peer's process has started by this time. */
  readonly startedMs: number
  /**
   * How the two views differ, and the `age` since which they have. It is the XOR of the digests, which stays the same under changes that both
   * nodes see. For a beacon that knows more nodes it is `"larger"`, because the digests keep changing while the sides of a partition meet.
   */
  readonly difference: number | "larger"
  readonly differenceAgeMs: number
}

/** A peer that owes a sign of life. */
export interface Suspect {
  /** How many rounds of probes it has missed. A pause or a slow link adds fractions. */
  readonly rounds: number
  /** When this node began to suspect it. */
  readonly sinceMs: number
}

/** The process that was last heard to have data under some name. */
export interface Source {
  readonly process: string | undefined
  readonly hasLeftWithoutDisk: boolean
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
  /** The peers that have recently failed without a goodbye, and not returned. */
  readonly lost: HashMap.HashMap<NodeId, { readonly process: string; readonly atMs: number }>
  /** Undefined once the node may assume that it knows its peers. */
  readonly discovery: Discovery | undefined
  /** Grows when a process joins or leaves, falls silent or is heard again, when its readiness changes, and when this node may have missed messages. */
  readonly epoch: number
  /** When the next heartbeat is due, and when the next one to all is; infinite if none is wanted. */
  readonly heartbeatDueMs: number
  readonly broadcastDueMs: number
  /** When each of these last happened. A node returns when it hears a peer after a silence in which it may have been given up. */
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

/** A message to one node or to all, a change of the members, or the verdict that this process must give up its name. */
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

/** For how long a node may be silent. */
export const failureTimeoutOf = (node: Description | undefined): number => node?.timeout_ms ?? FailureTimeout.defaultMs

/**
 * This node's heartbeat. A view that is still being discovered proves nothing, and is left out. `joinerCount` adds a joiner that is not a
 * member yet, so that it knows how many replies to expect.
 */
export const heartbeatOf = ({ discovery, members, own, startedMs }: State, nowMs: number, joinerCount = 0): Here => ({
  type: "here",
  ...own,
  age: Math.round(nowMs - startedMs),
  ...(discovery === undefined && { view: [Members.viewSize(members) + joinerCount, members.digest] })
})

/** A heartbeat with a challenge, which its receiver echoes. The nonce is the time, so the response shows its own age. */
export const challengeOf = (state: State, nowMs: number): Here => ({
  ...heartbeatOf(state, nowMs),
  ask: Math.floor(nowMs)
})

/** Has a heartbeat sent to all soon. Requests that come close together share one. */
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
