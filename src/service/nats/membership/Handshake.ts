/**
 * Decides which heartbeats a node accepts as a sign of life. After a stalled route between NATS servers, or a failover
 * to another NATS server, heartbeats arrive late and out of order, and the process that sent them may have ended.
 *
 * So a heartbeat counts only if it is the newest one from a process that is already a member, or if it echoes a recent
 * challenge of this node. The node answers any other heartbeat with a challenge. Two nodes that do not know each other
 * thus exchange three messages, after which each has accepted the other.
 */
import * as HashMap from "effect/HashMap"
import * as HashSet from "effect/HashSet"
import type { NodeId } from "../../../node/protocol/Message.ts"
import * as FailureTimeout from "../FailureTimeout.ts"
import * as Members from "./Members.ts"
import type { Here } from "./Messages.ts"
import { heartbeatIntervalMs, heartbeatOf, lookUp, type Output, send, type State, type Transition } from "./State.ts"

/** If the ages of two processes differ by less than this, latency may explain the difference. */
const ageToleranceMs = 2000

/**
 * A challenge is valid for this long, and a process that sends nothing for longer can be replaced by another of the
 * same name. Both hold even if the process has asked for a longer failure timeout.
 */
const silenceMs = FailureTimeout.defaultMs

/** Whether a heartbeat responds to a recent challenge, which this node has sent at `sinceMs` or later. */
const isResponse = ({ echo = NaN }: Here, nowMs: number, sinceMs = -Infinity): boolean =>
  echo <= nowMs && echo >= Math.max(Math.floor(sinceMs), nowMs - silenceMs)

const isFresh = (state: State, from: NodeId, heartbeat: Here, nowMs: number): boolean => {
  const { age, echo = nowMs, process, seq } = heartbeat
  const known = Members.get(state.members, from)
  const contact = lookUp(state.contacts, from)
  if (known?.process === process) {
    // A response to a challenge counts even if its `age` or `seq` has gone back: the sender's machine was restored from
    // a snapshot.
    const isLatest = age >= (contact?.ageMs ?? 0) && seq >= known.seq
    return isLatest || isResponse(heartbeat, nowMs, contact?.heardMs)
  }
  // Only a process that started later may replace the member of its name. But late heartbeats can make the member seem
  // to have started after its successor. So any process may replace a member that is unresponsive.
  const mayReplace = echo - age > (contact?.startedMs ?? -Infinity) || state.members.silent.includes(from)
  return mayReplace && isResponse(heartbeat, nowMs)
}

/** Whether this node has received no heartbeat for so long that its peers may have declared it dead. */
const isCutOff = ({ heardMs }: State, nowMs: number): boolean => nowMs - heardMs > silenceMs - heartbeatIntervalMs

/**
 * Records an accepted heartbeat. A new process under a known name counts as a change of the members, because it may
 * have less data than the process before it.
 */
const hear = (state: State, peer: NodeId, heartbeat: Here, nowMs: number): Transition => {
  const {
    age: ageMs,
    ask: _ask,
    away: _away,
    disk_seen: _seen,
    echo: _echo,
    type: _type,
    view,
    ...description
  } = heartbeat
  const known = Members.get(state.members, peer)
  const isNew = known?.process !== description.process
  const isNews = isNew || description.current !== known.current || state.members.silent.includes(peer)
  const hasChanged = isNews || description.seq !== known?.seq
  const members = hasChanged ? Members.set(state.members, peer, description) : state.members
  const earlier = isNew ? undefined : lookUp(state.contacts, peer)
  const [size, digest] = view ?? [0, members.digest]
  const difference = peer === members.ring[0] && size > members.ring.length ? "larger" : digest ^ members.digest
  const next: State = {
    ...state,
    members,
    contacts: HashMap.set(state.contacts, peer, {
      heardMs: nowMs,
      ageMs,
      startedMs: Math.min(nowMs - ageMs, earlier?.startedMs ?? Infinity),
      difference,
      differenceAgeMs: earlier?.difference === difference ? Math.min(ageMs, earlier.differenceAgeMs) : ageMs
    }),
    suspects: HashMap.remove(state.suspects, peer),
    lost: HashMap.remove(state.lost, peer),
    lostJoiners: HashMap.remove(state.lostJoiners, peer),
    lostPossibleDisks: HashSet.remove(state.lostPossibleDisks, peer),
    epoch: state.epoch + Number(isNews),
    heardMs: nowMs,
    returnedMs: state.heardMs > -Infinity && isCutOff(state, nowMs) ? nowMs : state.returnedMs
  }
  const change = known !== undefined ? "restarted" : HashMap.has(state.lost, peer) ? "returned" : "joined"
  return [next, isNew ? [{ _tag: "Change", peer, change }] : []]
}

/**
 * Answers a heartbeat: echoes its challenge if it has one, and challenges the sender if the heartbeat was not accepted.
 * A heartbeat that is itself a response is never challenged, so the exchange ends.
 */
const respond = (to: NodeId, own: Here, heard: Here, isBelieved: boolean, nowMs: number): ReadonlyArray<Output> => {
  const asks = !isBelieved && heard.echo === undefined
  const fields = { ...(asks && { ask: Math.floor(nowMs) }), ...(heard.ask !== undefined && { echo: heard.ask }) }
  return asks || heard.ask !== undefined ? [send(to, { ...own, ...fields })] : []
}

/** Handles a heartbeat from another node. */
export const onHeartbeat = (before: State, from: NodeId, heartbeat: Here, nowMs: number): Transition => {
  const isBelieved = isFresh(before, from, heartbeat, nowMs)
  const [state, changes] = isBelieved ? hear(before, from, heartbeat, nowMs) : [before, []]
  const own = heartbeatOf(state, nowMs, Number(Members.get(state.members, from) === undefined))
  return [state, [...changes, ...respond(from, own, heartbeat, isBelieved, nowMs)]]
}

/**
 * Whether this process must exit, because a live rival has the same name. If only one of the two was recently out of
 * contact with its peers (`away`), that process exits. Otherwise the younger process exits, unless it has run for
 * longer than `silenceMs`: it has then taken over the name, and the older process exits.
 *
 * If the ages are too close to tell which is younger, the process ids decide, which begin with the wall-clock time of
 * the start.
 */
const losesNameTo = (own: Here, rival: Here): boolean => {
  if (own.away !== rival.away) return own.away === true
  const isYounger = Math.abs(own.age - rival.age) > ageToleranceMs ? own.age < rival.age : own.process > rival.process
  const hasYoungerTakenOver = Math.min(own.age, rival.age) > silenceMs
  return hasYoungerTakenOver ? !isYounger : isYounger
}

/** The heartbeat with which this process claims its name against another process of the same name. */
export const claimOf = (state: State, nowMs: number): Here => ({
  ...heartbeatOf(state, nowMs),
  away: isCutOff(state, nowMs) || nowMs - state.returnedMs < silenceMs
})

/** Handles a heartbeat from another process that has this node's name. */
export const onRival = (state: State, rival: Here, nowMs: number): Transition => {
  const claim = claimOf(state, nowMs)
  const isLive = isResponse(rival, nowMs)
  if (isLive && losesNameTo(claim, rival)) return [state, [{ _tag: "NameTaken" }]]
  return [state, respond(state.members.self, claim, rival, isLive, nowMs)]
}
