/**
 * The state of the map at one node: the state of replication, whose replica is a Table, plus the fields that
 * only the map needs. Times are in ms of `Env.now`.
 */
import type { MapState } from "../../node/api/Replicas.ts"
import * as Replication from "../../node/replication/State.ts"
import type * as Component from "../../node/runtime/parts/Component.ts"
import * as Steps from "../../node/runtime/parts/Steps.ts"
import type { Output } from "../../node/runtime/contract/Output.ts"
import type { NodeId } from "../../node/protocol/Message.ts"
import * as IdlePolls from "./data/IdlePolls.ts"
import { asTable, type Table } from "./data/Table.ts"
import type { Dot, Version } from "./data/Version.ts"
import { send, type Sent } from "./Messages.ts"

/** The values that are set once, at the first step of a process. */
export interface Process {
  /** A random id. Announcements and cursors carry it, because they are not valid after a restart. */
  readonly id: string
  /** The offset between the two clocks: `Env.now` = `originMs` + uptime. */
  readonly originMs: number
}

/** The keys that one process announces. */
export interface Announcement {
  readonly revision: number
  readonly versions: ReadonlyArray<Version>
}

/** A peer's announcement. */
export interface PeerAnnouncement extends Announcement {
  readonly owner: NodeId
  /** When its lease expires; infinite if it needs no lease, because the membership protocol tracks its owner. */
  readonly expiresMs: number
}

/** The announced keys of this process and of its peers. */
export interface Announcements {
  readonly own: Announcement
  /** The revision whose entries were last sent to all. */
  readonly sentRevision: number
  /** `sentRevision`, encoded for the heartbeats of the membership protocol; see `Own.advertise`. */
  readonly revisions: Readonly<Record<string, string>> | undefined
  /** When to send the changed entries or the next lease heartbeat; infinite if there is nothing to send. */
  readonly sendMs: number
  /** The peers' announcements, by process id. */
  readonly ofPeers: ReadonlyMap<string, PeerAnnouncement>
  /** When to ask peers again for entries that this node lacks; infinite if it lacks none. */
  readonly askMs: number
  /** Since when this node has lacked entries of some peer; infinite if it lacks none. */
  readonly missingSinceMs: number
  /** After a connect, the node reports `catching-up` while it fetches its peers' entries, but only until this time. */
  readonly catchUpUntilMs: number
  /** The process ids of unresponsive members whose keys this node still serves. Peers get them in `revisions`. */
  readonly silent: ReadonlyArray<string>
  /** The ids of the processes whose announcements this node has dropped most recently. */
  readonly ended: ReadonlyArray<string>
  /** Whether entries were dropped for lack of memory. */
  readonly isFull: boolean
  /** When leases were last checked; infinite if there are none. */
  readonly checkedMs: number
}

/** All that the map's component knows. */
export interface State extends MapState {
  /** Undefined before the first step. */
  readonly process: Process | undefined
  /** The membership list as of its last update, to detect new members. */
  readonly nodes: ReadonlyArray<NodeId>
  /** The dot (id) of the next write; undefined if that write must pick a new writer id. */
  readonly nextDot: Dot | undefined
  /**
   * The time of the last step, and the wall clock's offset from it, to detect pauses and clock jumps (see Writer.ts).
   */
  readonly lastStep: { readonly nowMs: number; readonly wallLeadMs: number }
  /** The uptime at the last checkpoint. Changing it writes a journal record even if there are no new deltas. */
  readonly checkpointMs: number
  /** The earliest time for the next batch of background work. The pause lets the node handle other inputs. */
  readonly nextBatchMs: number
  /** The earliest time for the next removal of expired versions. */
  readonly nextReapMs: number
  readonly announcements: Announcements
  /** The long polls that have yet to be checked against the change log. */
  readonly pendingPolls: ReadonlyArray<IdlePolls.LongPoll>
  readonly idlePolls: IdlePolls.IdlePolls
}

/** The next state, and what is to be sent. */
export type Step = Component.Step<State, Sent>

/** The initial state of the map, given the initial state of replication. */
export const initial = (replication: Replication.State): State => ({
  replication,
  process: undefined,
  nodes: [],
  nextDot: undefined,
  lastStep: { nowMs: -Infinity, wallLeadMs: 0 },
  checkpointMs: 0,
  nextBatchMs: -Infinity,
  nextReapMs: -Infinity,
  announcements: {
    own: { revision: 0, versions: [] },
    sentRevision: 0,
    revisions: undefined,
    sendMs: Infinity,
    ofPeers: new Map(),
    askMs: Infinity,
    missingSinceMs: Infinity,
    catchUpUntilMs: 0,
    silent: [],
    ended: [],
    isFull: false,
    checkedMs: Infinity
  },
  pendingPolls: [],
  idlePolls: IdlePolls.make([], 0)
})

/** The state with some fields replaced. */
export const update = (state: State, changes: Partial<State>): State => ({ ...state, ...changes })

/** The replica. */
export const tableOf = ({ replication }: State): Table => asTable(replication.gossip.store)

/** Replaces the table after a local change that is not gossiped, such as the hiding of expired keys. */
export const withTable = (state: State, table: Table): State =>
  table === state.replication.gossip.store
    ? state
    : update(state, { replication: Replication.updateGossip(state.replication, { store: table }) })

/** The state with fields of its announcements replaced. */
export const updateAnnouncements = (state: State, changes: Partial<Announcements>): State =>
  update(state, { announcements: { ...state.announcements, ...changes } })

/** Converts an uptime to a time of `Env.now`. */
export const timeOf = ({ process }: State, uptimeMs: number): number => (process?.originMs ?? 0) + uptimeMs

/** `Steps.andThen` for the steps of the map. */
export const andThen = Steps.andThen<State, Output<Sent>>

/** Turns a step of replication into a step of the map, by wrapping its messages in `gossip_map`. */
export const lift = (state: State, [replication, outputs]: Replication.Step): Step => {
  const next = replication === state.replication ? state : update(state, { replication })
  if (outputs.length === 0) return [next, []]
  // A body that goes to many nodes stays one object, so that it is encoded and printed once.
  let body: Extract<Sent, { type: "gossip_map" }> | undefined
  const wrapped = outputs.flatMap((output): ReadonlyArray<Output<Sent>> => {
    if (output._tag === "Count") return [output]
    if (output._tag === "Note") return [{ ...output, text: `map: ${output.text}` }]
    if (output._tag === "Reply") return []
    if (body?.message !== output.body) body = { type: "gossip_map", message: output.body }
    return [send(output.to, body)]
  })
  return [next, wrapped]
}
