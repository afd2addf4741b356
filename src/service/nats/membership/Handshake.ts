/**
 * Which heartbeats a node believes. After a stalled route or a failover they arrive late and out of order, and their process may have ended.
 *
 * So a heartbeat counts only if it is the latest of a member's process, or responds to a recent challenge of this node. Any other
 * gets a challenge. Two strangers thus meet in three messages, and both know each other afterwards.
 */
import * as HashMap from "effect/HashMap"
import type { NodeId } from "../../../node/protocol/Message.ts"
import * as FailureTimeout from "../FailureTimeout.ts"
import * as Legacy from "./Legacy.ts"
import * as Members from "./Members.ts"
import type { Here } from "./Messages.ts"
import {
  broadcastHeartbeat,
  heartbeatIntervalMs,
  heartbeatOf,
  lookUp,
  type Output,
  send,
  type State,
  type Transition
} from "./State.ts"

/** Ages that differ by less than this may differ only by latency. */
const ageToleranceMs = 2000

/** A challenge is valid for this long, and a process that is silent for longer can be replaced. Its own failure timeout changes neither. */
const silenceMs = FailureTimeout.defaultMs

/** Whether a heartbeat responds to a recent challenge, which this node has sent at `sinceMs` or later. */
const isResponse = ({ echo = NaN }: Here, nowMs: number, sinceMs = -Infinity): boolean =>
  echo <= nowMs && echo >= Math.max(Math.floor(sinceMs), nowMs - silenceMs)

const isFresh = (state: State, from: NodeId, heartbeat: Here, nowMs: number): boolean => {
  const { age, echo = nowMs, process, seq = 0 } = heartbeat
  const [known, contact] = [Members.get(state.members, from), lookUp(state.contacts, from)]
  if (known?.process === process) {
    // A response also counts if its numbers have gone back: its process was restored from a snapshot.
    const isLatest = (age ?? 0) >= (contact?.ageMs ?? 0) && seq >= (known.seq ?? 0)
    return isLatest || isResponse(heartbeat, nowMs, contact?.heardMs)
  }
  // Late heartbeats make a process seem younger than its successor. So one that is silent gives way to any other.
  const mayReplace = echo - (age ?? 0) > (contact?.startedMs ?? -Infinity) || state.members.silent.includes(from)
  return mayReplace && (Legacy.lacksHandshake(heartbeat) || isResponse(heartbeat, nowMs))
}

/** Whether this node has heard no peer for so long that they may have given up on it. */
const isCutOff = ({ heardMs }: State, nowMs: number): boolean => nowMs - heardMs > silenceMs - heartbeatIntervalMs

/** Records a sign of life. A new process under a known name counts as a change, because it may know less than its predecessor. */
const hear = (state: State, peer: NodeId, heartbeat: Here, nowMs: number): Transition => {
  const { age: ageMs = 0, ask: _ask, away: _away, echo: _echo, type: _type, view, ...description } = heartbeat
  const known = Members.get(state.members, peer)
  const isNew = known?.process !== description.process
  const isNews = isNew || description.current !== known.current || state.members.silent.includes(peer)
  const hasChanged = isNews || description.seq !== known?.seq
  const members = hasChanged ? Members.set(state.members, peer, description) : state.members
  const earlier = isNew ? undefined : lookUp(state.contacts, peer)
  const [size, digest] = view ?? [0, members.digest]
  const difference = peer === members.ring[0] && size > Members.viewSize(members) ? "larger" : digest ^ members.digest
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
    epoch: state.epoch + Number(isNews),
    heardMs: nowMs,
    returnedMs: state.heardMs > -Infinity && isCutOff(state, nowMs) ? nowMs : state.returnedMs
  }
  const change = known !== undefined ? "restarted" : HashMap.has(state.lost, peer) ? "returned" : "joined"
  return [next, isNew ? [{ _tag: "Change", peer, change }] : []]
}

/** Echoes the challenge in a heartbeat, and sends one in turn if that was not believed. A response is never challenged, so the exchange ends. */
const respond = (to: NodeId, own: Here, heard: Here, isBelieved: boolean, nowMs: number): ReadonlyArray<Output> => {
  const asks = !isBelieved && heard.echo === undefined && !Legacy.lacksHandshake(heard)
  const fields = { ...(asks && { ask: Math.floor(nowMs) }), ...(heard.ask !== undefined && { echo: heard.ask }) }
  return asks || heard.ask !== undefined ? [send(to, { ...own, ...fields })] : []
}

/** A heartbeat of another node. */
export const onHeartbeat = (before: State, from: NodeId, heartbeat: Here, nowMs: number): Transition => {
  const isBelieved = isFresh(before, from, heartbeat, nowMs)
  const [state, changes] = isBelieved ? hear(before, from, heartbeat, nowMs) : [before, []]
  const own = heartbeatOf(state, nowMs, Number(Members.get(state.members, from) === undefined))
  return [state, [...changes, ...respond(from, own, heartbeat, isBelieved, nowMs)]]
}

/**
 * Which of two live processes with one name leaves. It is the one that was away from its peers. Otherwise it is the younger, unless that has
 * had the name for several seconds. Wall clocks only break ties between ages.
 */
const yieldsTo = (own: Here, rival: Here): boolean => {
  const { age = 0 } = own
  const { age: rivalAge = age } = rival
  const isYounger = Math.abs(age - rivalAge) > ageToleranceMs ? age < rivalAge : own.process > rival.process
  if (Legacy.lacksHandshake(rival)) return isYounger
  if (own.away !== rival.away) return own.away === true
  const hasYoungerTakenOver = Math.min(age, rivalAge) > silenceMs
  return hasYoungerTakenOver ? !isYounger : isYounger
}

/** This node's heartbeat for a process that has the same name. */
export const claimOf = (state: State, nowMs: number): Here => ({
  ...heartbeatOf(state, nowMs),
  away: isCutOff(state, nowMs) || nowMs - state.returnedMs < silenceMs
})

/** A heartbeat of another process with this node's name. */
export const onRival = (state: State, rival: Here, nowMs: number): Transition => {
  const claim = claimOf(state, nowMs)
  const isLive = Legacy.lacksHandshake(rival) || isResponse(rival, nowMs)
  if (isLive && yieldsTo(claim, rival)) return [state, [{ _tag: "NameTaken" }]]
  if (Legacy.lacksHandshake(rival)) return [broadcastHeartbeat(state, nowMs), []]
  return [state, respond(state.members.self, claim, rival, isLive, nowMs)]
}
