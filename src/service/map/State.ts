/**
 * The state of the map at one node: that of the gossip protocol, whose replica is a Table, and what only the map needs.
 * Times are in ms of `Env.now`.
 */
import type { MapState } from "../../node/api/Replicas.ts"
import * as Gossip from "../../node/gossip/State.ts"
import type * as Component from "../../node/runtime/parts/Component.ts"
import type { Output } from "../../node/runtime/parts/Output.ts"
import type { NodeId } from "../../node/protocol/Message.ts"
import * as IdlePolls from "./data/IdlePolls.ts"
import { asTable, type Table } from "./data/Table.ts"
import type { Dot, Version } from "./data/Version.ts"
import { send, type Sent } from "./Messages.ts"

/** What is fixed at the first step of a process. */
export interface Process {
  /** Random. It is in announcements and in cursors, which mean nothing to the next process. */
  readonly id: string
  /** When the uptime was 0, had the node never been down. */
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
  /** When its lease runs out; infinite if the membership carries its revision instead. */
  readonly expiresMs: number
  /** How often its owner was asked in vain since the lease ran out. */
  readonly unansweredAsks: number
}

/** The announced keys of this process and of its peers. */
export interface Announcements {
  readonly own: Announcement
  /** The revision whose entries were last sent to all. */
  readonly sentRevision: number
  /** That revision in the form in which the membership carries it. */
  readonly revisions: Readonly<Record<string, string>> | undefined
  /** When entries are sent next, or a heartbeat for leases; infinite if there is nothing to send. */
  readonly sendMs: number
  /** By process. */
  readonly ofPeers: ReadonlyMap<string, PeerAnnouncement>
  /** When the peers are asked again whose entries are missing; infinite if none are. */
  readonly askMs: number
  /** Since when this node has lacked some; infinite if it has all. */
  readonly missingSinceMs: number
  /** Until when the entries that it has lacked ever since it connected are part of its catch-up. */
  readonly catchUpUntilMs: number
  /** The silent members' processes whose keys this node shows. The membership carries them with the revision. */
  readonly silent: ReadonlyArray<string>
  /** The last processes whose announcements have ended here. */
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
  /** The members at their last change. */
  readonly nodes: ReadonlyArray<NodeId>
  /** The dot of the next write; undefined if that takes a new writer id. */
  readonly nextDot: Dot | undefined
  /** The time of the last step, and how far the wall clock was ahead of it. */
  readonly lastStep: { readonly nowMs: number; readonly wallLeadMs: number }
  /** The uptime that was last written to the journal for its own sake. */
  readonly checkpointMs: number
  /** No batch of background work begins earlier, so that other inputs get their turn. */
  readonly nextBatchMs: number
  /** Expired versions are not removed earlier. */
  readonly nextReapMs: number
  readonly announcements: Announcements
  /** The long polls that may have news. */
  readonly pendingPolls: ReadonlyArray<IdlePolls.LongPoll>
  readonly idlePolls: IdlePolls.IdlePolls
}

/** The next state, and what is to be sent. */
export type Step = Component.Step<State, Sent>

/** A process that starts with this state of the protocol. */
export const initial = (gossip: Gossip.State): State => ({
  gossip,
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

/**
 * A state with some fields replaced. It is copied field by field (see `Gossip.update`), which saves up to a tenth of
 * the time of a put.
 */
export const update = (state: State, changes: Partial<State>): State => {
  const {
    announcements,
    checkpointMs,
    gossip,
    idlePolls,
    lastStep,
    nextBatchMs,
    nextDot,
    nextReapMs,
    nodes,
    process,
    pendingPolls
  } = state
  return Object.assign(
    {
      gossip,
      process,
      nodes,
      nextDot,
      lastStep,
      checkpointMs,
      nextBatchMs,
      nextReapMs,
      announcements,
      pendingPolls,
      idlePolls
    },
    changes
  )
}

/** The replica. */
export const tableOf = ({ gossip }: State): Table => asTable(gossip.store)

/** The state with a table that has changed otherwise than by new deltas. */
export const withTable = (state: State, table: Table): State =>
  table === state.gossip.store ? state : update(state, { gossip: Gossip.update(state.gossip, { store: table }) })

/** The state with fields of its announcements replaced. */
export const updateAnnouncements = (state: State, changes: Partial<Announcements>): State =>
  update(state, { announcements: { ...state.announcements, ...changes } })

/** The time at which the node has this uptime. */
export const timeOf = ({ process }: State, uptimeMs: number): number => (process?.originMs ?? 0) + uptimeMs

/** Takes a further step, and keeps the outputs of both. */
export const andThen = ([state, outputs]: Step, next: (state: State) => Step): Step => {
  const [after, more] = next(state)
  return [after, more.length === 0 ? outputs : [...outputs, ...more]]
}

/** A step of the protocol as one of the map: its messages go into the map's envelope. */
export const lift = (state: State, [gossip, outputs]: Gossip.Step): Step => {
  const next = gossip === state.gossip ? state : update(state, { gossip })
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
