/**
 * The membership protocol and its failure detector, as pure transitions. An idle node receives four messages a second, however large its
 * cluster is; only changes go to all. docs/ALGORITHM.md explains it, after SWIM and Rapid.
 *
 * A silent peer is probed in rounds, and is lost after a number of them. A round counts only when the server has answered a ping that was sent
 * after it began. So a node judges others only while it could hear them: not while it is paused or disconnected, nor while its server hangs.
 * Times are in ms of a monotonic clock.
 */
import * as HashMap from "effect/HashMap"
import * as Option from "effect/Option"
import type { NodeId } from "../../../node/protocol/Message.ts"
import * as Legacy from "./Legacy.ts"
import * as Members from "./Members.ts"
import type { Description, Here, Message } from "./Messages.ts"

/** The time between two heartbeats. */
export const heartbeatIntervalMs = 1000

/** The time between two rounds of probes. The first begins when a heartbeat is this late. */
const roundMs = 250

/**
 * What happens after a peer has missed so many rounds. From the last heartbeat, the suspicion takes 2 s and the verdict 4.5 s. Every node
 * probes a suspect for all the time between them, so that a pause of 2 s cannot cover all its probes, whenever that begins.
 */
const misses = {
  /** Its watchers tell all nodes. From the next round on, those probe it too, because they may have missed its refutation. */
  suspected: 4,
  /** They repeat that, for nodes that have missed it. */
  repeated: 6,
  /** If all peers get this far, the node is isolated. That is before the first of them is lost. */
  unreachable: 9,
  lost: 14
}

/** After a connect, a peer's count of missed rounds begins below zero, because it may still be reconnecting too. */
const missesAfterConnect = -6

/** A node that has not run for this long was paused, and its peers may have given up on it. */
const pauseMs = 2000

/** The least time between two heartbeats to all, between two roll calls, and between two resyncs for a differing digest. */
const minSpacingMs = { broadcast: 50, rollCall: 2500, resync: 5000 }

/** Instances with generated names never return, so the list of lost peers needs a bound. */
const maxLost = 1024

/** What a node knows about a peer's recent heartbeats. */
interface Contact {
  readonly heardMs: number
  /** How many of them in a row had another digest than this node's. */
  readonly disagreements: number
}

/** The state of the protocol at one node. */
export interface Membership {
  readonly members: Members.Members
  readonly own: Description
  readonly joinedMs: number
  readonly contacts: HashMap.HashMap<NodeId, Contact>
  /** The peers that owe a sign of life, each with the rounds that it has missed. */
  readonly suspects: HashMap.HashMap<NodeId, number>
  /** Peers that have failed without a goodbye and not returned, the latest last. */
  readonly lost: ReadonlyArray<NodeId>
  /** Whether this node has had peers, and hears none of them. */
  readonly isIsolated: boolean
  /** Grows when a process joins or leaves, when its readiness changes, and when this node may have missed messages. */
  readonly epoch: number
  /** When the next heartbeat is due, and when the next one to all is; infinite if none is wanted. */
  readonly heartbeatDueMs: number
  readonly broadcastDueMs: number
  /** When each of these last happened. */
  readonly broadcastMs: number
  readonly roundBeganMs: number
  readonly rollCallMs: number
  readonly resyncMs: number
}

/** A message to one node, or to all. */
export interface Outgoing {
  readonly to: NodeId | undefined
  readonly message: Message
}

/** The next state, and what is to be sent. */
export type Transition = readonly [Membership, ReadonlyArray<Outgoing>]

/** A node that joins now. It sends nothing before {@link onConnect}. */
export const join = (self: NodeId, description: Omit<Description, "seq">, nowMs: number): Membership => {
  const own = { ...description, seq: 0 }
  return {
    members: Members.alone(self, own),
    own,
    joinedMs: nowMs,
    contacts: HashMap.empty(),
    suspects: HashMap.empty(),
    lost: [],
    isIsolated: false,
    epoch: 0,
    heartbeatDueMs: nowMs + heartbeatIntervalMs,
    broadcastDueMs: Infinity,
    broadcastMs: -Infinity,
    roundBeganMs: -Infinity,
    rollCallMs: -Infinity,
    resyncMs: -Infinity
  }
}

const here = ({ joinedMs, members, own }: Membership, nowMs: number): Here => ({
  type: "here",
  ...own,
  age: Math.round(nowMs - joinedMs),
  view: [Members.size(members), members.digest]
})

/** Introduces this node to all, and asks them for a heartbeat. */
export const who = (state: Membership, nowMs: number): Outgoing => ({
  to: undefined,
  message: { type: "who", from: here(state, nowMs) }
})

/** Has a heartbeat sent to all soon. Requests that come close together share one. */
export const broadcastHeartbeat = (state: Membership, nowMs: number): Membership => ({
  ...state,
  broadcastDueMs: Math.max(nowMs, state.broadcastMs + minSpacingMs.broadcast)
})

/** Changes what this node says about itself. */
export const describe = (state: Membership, changes: Partial<Description>, nowMs: number): Membership => {
  // It follows the clock, so that a process that was set back to a snapshot does not use a number twice.
  const seq = Math.max((state.own.seq ?? 0) + 1, Math.floor(nowMs - state.joinedMs))
  const own = { ...state.own, ...changes, seq }
  return broadcastHeartbeat({ ...state, own, members: Members.set(state.members, state.members.self, own) }, nowMs)
}

const missesOf = ({ suspects }: Membership, name: NodeId): number | undefined =>
  Option.getOrUndefined(HashMap.get(suspects, name))

/** Suspects peers of having missed at least this many rounds. */
const suspect = (state: Membership, names: ReadonlyArray<NodeId>, rounds: number, nowMs: number): Membership => ({
  ...state,
  roundBeganMs: HashMap.isEmpty(state.suspects) ? nowMs : state.roundBeganMs,
  suspects: names.reduce(
    (suspects, name) => HashMap.set(suspects, name, Math.max(rounds, missesOf(state, name) ?? rounds)),
    state.suspects
  )
})

const ringPeers = ({ members: { ring, self } }: Membership): ReadonlyArray<NodeId> =>
  ring.filter((name) => name !== self)

/** Renews all that this node knows: every peer has to answer, and every node learns of this one. */
const resync = (state: Membership, rounds: number, nowMs: number): Transition => [
  suspect(
    // Peers before 0.4.0 do not take `who` for a heartbeat.
    { ...(Legacy.hasPeers(state.members) ? broadcastHeartbeat(state, nowMs) : state), resyncMs: nowMs },
    [...ringPeers(state), ...state.members.offRing],
    rounds,
    nowMs
  ),
  [who(state, nowMs)]
]

/** This node has connected, or has been paused. It may have missed anything, and holds that against nobody. */
export const onConnect = (state: Membership, nowMs: number): Transition =>
  resync(
    { ...state, suspects: HashMap.empty(), epoch: state.epoch + 1, heartbeatDueMs: nowMs + heartbeatIntervalMs },
    missesAfterConnect,
    nowMs
  )

const drop = (state: Membership, name: NodeId): Membership => ({
  ...state,
  members: Members.remove(state.members, name),
  contacts: HashMap.remove(state.contacts, name),
  suspects: HashMap.remove(state.suspects, name),
  epoch: state.epoch + 1
})

const updateIsolation = (state: Membership): Membership => {
  const peerCount = Members.size(state.members) - 1
  const isIsolated =
    peerCount === 0
      ? state.lost.length > 0
      : HashMap.size(state.suspects) === peerCount &&
        (state.isIsolated || HashMap.every(state.suspects, (rounds) => rounds >= misses.unreachable))
  return isIsolated === state.isIsolated ? state : { ...state, isIsolated, epoch: state.epoch + 1 }
}

/** Records a sign of life. A new process under a known name counts as a change, because it may know less than its predecessor. */
const hear = (state: Membership, name: NodeId, heartbeat: Here, nowMs: number): Membership => {
  const { age: _age, type: _type, view, ...description } = heartbeat
  const known = Members.get(state.members, name)
  const isNewProcess = known?.process !== description.process
  // NATS keeps the order of one sender's messages. So the latest counts, also if its `seq` is lower after a restore from a snapshot.
  const hasChanged = isNewProcess || description.seq !== known.seq || description.current !== known.current
  const members = hasChanged ? Members.set(state.members, name, description) : state.members
  const earlier = Option.getOrUndefined(HashMap.get(state.contacts, name))?.disagreements ?? 0
  const disagreements = view === undefined || view[1] === members.digest ? 0 : earlier + 1
  return updateIsolation({
    ...state,
    members,
    contacts: HashMap.set(state.contacts, name, { heardMs: nowMs, disagreements }),
    suspects: HashMap.remove(state.suspects, name),
    lost: isNewProcess ? state.lost.filter((other) => other !== name) : state.lost,
    epoch: state.epoch + Number(isNewProcess || known.current !== description.current)
  })
}

/** Whether this node has missed a change: most nodes that it watches have another digest. If only one has, that one has missed it. */
const isOutOfDate = ({ contacts, members }: Membership): boolean => {
  const watched = Members.predecessors(members)
  const differing = watched.filter((name) =>
    Option.exists(HashMap.get(contacts, name), ({ disagreements }) => disagreements >= 2)
  )
  return 2 * differing.length > watched.length
}

const onHere = (before: Membership, from: NodeId, heartbeat: Here, nowMs: number): Transition => {
  const state = hear(before, from, heartbeat, nowMs)
  if (nowMs - state.resyncMs < minSpacingMs.resync) return [state, []]
  // A partition has healed. The smaller side introduces itself, so that one node's return does not make all the others do so.
  const meetsLargerSide =
    Members.get(before.members, from) === undefined && (heartbeat.view?.[0] ?? 0) >= Members.size(before.members)
  return meetsLargerSide ? resync(state, misses.suspected, nowMs) : [state, []]
}

const callRoll = (state: Membership, nowMs: number): Membership =>
  nowMs - state.rollCallMs < minSpacingMs.rollCall
    ? state
    : broadcastHeartbeat(suspect({ ...state, rollCallMs: nowMs }, ringPeers(state), misses.suspected, nowMs), nowMs)

/** A message from another node. */
export const onMessage = (state: Membership, from: NodeId, message: Message, nowMs: number): Transition => {
  switch (message.type) {
    case "here":
      return onHere(state, from, message, nowMs)
    case "who": {
      if (message.from === undefined) return [message.starting === true ? state : broadcastHeartbeat(state, nowMs), []]
      const next = hear(state, from, message.from, nowMs)
      return [next, [{ to: from, message: here(next, nowMs) }]]
    }
    case "probe":
      return [state, [{ to: from, message: here(state, nowMs) }]]
    case "suspect":
      // Each accusation gets its own refutation, so that a peer who hears of the suspicion again can also hear again that it is wrong.
      if (message.node === state.members.self) return [state, [{ to: undefined, message: here(state, nowMs) }]]
      return [
        Members.get(state.members, message.node) ? suspect(state, [message.node], misses.suspected, nowMs) : state,
        []
      ]
    case "roll_call":
      return [callRoll(state, nowMs), []]
    case "gone":
      return [
        Members.get(state.members, from)?.process === message.process ? updateIsolation(drop(state, from)) : state,
        []
      ]
    case "starting":
      return [state, []]
  }
}

/** When the next call of {@link onTick} is due. */
export const tickDueMs = ({ broadcastDueMs, heartbeatDueMs }: Membership): number =>
  Math.min(broadcastDueMs, heartbeatDueMs)

/** Sends the heartbeat that is due. */
export const onTick = (before: Membership, nowMs: number): Transition => {
  if (nowMs < tickDueMs(before)) return [before, []]
  if (nowMs - before.heartbeatDueMs > pauseMs) return onConnect(before, nowMs)
  const isPeriodic = nowMs >= before.heartbeatDueMs
  const state = isPeriodic ? { ...before, heartbeatDueMs: nowMs + heartbeatIntervalMs } : before
  if (isPeriodic && nowMs - state.resyncMs >= minSpacingMs.resync && isOutOfDate(state)) {
    return resync(state, misses.suspected, nowMs)
  }
  const { broadcastMs, broadcastDueMs, members } = state
  const goesToAll =
    nowMs >= broadcastDueMs ||
    // The first node of the ring is a beacon, by which the sides of a partition find each other again.
    members.ring[0] === members.self ||
    Legacy.needHeartbeat(members, nowMs + heartbeatIntervalMs - broadcastMs)
  const message = here(state, nowMs)
  return goesToAll
    ? [{ ...state, broadcastMs: nowMs, broadcastDueMs: Infinity }, [{ to: undefined, message }]]
    : [state, Members.successors(members).map((to) => ({ to, message }))]
}

/** The peers whose heartbeats this node expects, each with the time at which its first round of probes begins. */
const deadlines = (state: Membership): ReadonlyArray<readonly [name: NodeId, lateMs: number]> => {
  const after = (silenceMs: number) => (name: NodeId) =>
    [name, (Option.getOrUndefined(HashMap.get(state.contacts, name))?.heardMs ?? 0) + silenceMs + roundMs] as const
  return [
    ...Members.predecessors(state.members).map(after(heartbeatIntervalMs)),
    ...state.members.offRing.map(after(Legacy.timeoutMs(state.members) - 3 * heartbeatIntervalMs))
  ]
}

/** When the next round of probes should begin, with a ping to the server. */
export const roundDueMs = (state: Membership): number => {
  const earliestMs = state.roundBeganMs + roundMs
  if (!HashMap.isEmpty(state.suspects)) return earliestMs
  return Math.max(
    earliestMs,
    deadlines(state).reduce((min, [, lateMs]) => Math.min(min, lateMs), Infinity)
  )
}

/** The server has answered a ping that was sent at `beganMs`, so all that it had for this node until then has arrived. */
export const onRound = (before: Membership, beganMs: number, nowMs: number): Transition => {
  const late = deadlines(before).flatMap(([name, lateMs]) =>
    lateMs <= beganMs && missesOf(before, name) === undefined ? [name] : []
  )
  const suspects = HashMap.map(suspect(before, late, 0, nowMs).suspects, (rounds) => rounds + 1)
  let state: Membership = { ...before, suspects, roundBeganMs: beganMs }
  const watched = Members.predecessors(before.members)
  const outgoing: Array<Outgoing> = []
  const failed: Array<NodeId> = []
  let accuses = false
  for (const [name, rounds] of suspects) {
    const isWatched = watched.includes(name)
    if (rounds >= misses.lost) failed.push(name)
    else if ((isWatched || rounds > misses.suspected) && Members.get(state.members, name)?.seq !== undefined) {
      outgoing.push({ to: name, message: { type: "probe" } })
    }
    if (isWatched && (rounds === misses.suspected || rounds === misses.repeated)) {
      accuses = true
      outgoing.push({ to: undefined, message: { type: "suspect", node: name } })
    }
  }
  // If all nodes that this one watches are down, nobody is left to watch the node before them on the ring.
  const hasBlindSpot =
    state.members.ring.length > watched.length + 1 &&
    watched.every((name) => (missesOf(state, name) ?? 0) >= misses.suspected)
  // The call is repeated with the accusations. A node that has heard it before ignores it.
  if (accuses && hasBlindSpot) {
    state = callRoll(state, nowMs)
    outgoing.push({ to: undefined, message: { type: "roll_call" } })
  }
  const lost = failed.length === 0 ? state.lost : [...state.lost, ...failed].slice(-maxLost)
  return [updateIsolation(failed.reduce(drop, { ...state, lost })), outgoing]
}

/** How many members have given a sign of life since they were last suspected, this node included. */
export const answeredCount = ({ members, suspects }: Membership): number =>
  Members.size(members) - HashMap.size(suspects)
