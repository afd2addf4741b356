/**
 * The failure detector, modelled on SWIM and Rapid. A peer whose heartbeat is late is probed in rounds, and is declared
 * dead (`lost`) after it has missed enough rounds.
 *
 * A round counts only when the NATS server has answered a ping that was sent after the round began. So a node counts
 * missed rounds only while it could have received an answer: not while it is disconnected, nor while its NATS server
 * hangs. Only a heartbeat from the peer resets the count.
 */
import * as HashMap from "effect/HashMap"
import * as HashSet from "effect/HashSet"
import type { NodeId } from "../../../node/protocol/Message.ts"
import * as FailureTimeout from "../FailureTimeout.ts"
import * as Members from "./Members.ts"
import {
  broadcastHeartbeat,
  challengeOf,
  drop,
  failureTimeoutOf,
  heartbeatIntervalMs,
  lookUp,
  type Output,
  send,
  type State,
  type Suspect,
  type Transition
} from "./State.ts"

/** The time between two rounds of probes. The first round begins when a heartbeat is this late. */
const roundMs = 250

/** The counts of missed rounds at which something happens. A peer reaches `suspected` 2 s after its last heartbeat. */
export const misses = {
  /** After a connect, the count begins below zero, because the peer may still be reconnecting too. */
  afterConnect: -6,
  /**
   * The peer's watchers report it to all nodes. From the next round on, all nodes that still suspect it probe it too,
   * because they may have missed its refutation.
   */
  suspected: 4,
  /** The watchers repeat their report, for nodes that have missed it. */
  repeated: 6,
  /**
   * If all peers reach this count, this node considers itself isolated. That happens before it declares any of them
   * dead.
   */
  unreachable: 9,
  /**
   * The peer is declared dead, unless it has asked for a longer failure timeout. In that case it is marked as
   * unresponsive (`Members.silent`), and is probed only once a second.
   */
  silent: (FailureTimeout.defaultMs - heartbeatIntervalMs) / roundMs
}

const rollCallSpacingMs = 2500

/**
 * The most rounds that one pause of this node, or one slow ping, can count as. The NATS server may have been paused
 * too, so a single pause must not be enough to declare a peer dead.
 */
const maxRoundsAtOnce = 8

/** Makes these peers suspects, and raises the count of missed rounds of each to at least `rounds`. */
export const suspect = (state: State, names: ReadonlyArray<NodeId>, rounds: number, nowMs: number): State => ({
  ...state,
  roundBeganMs: HashMap.isEmpty(state.suspects) && state.discovery === undefined ? nowMs : state.roundBeganMs,
  suspects: names.reduce((suspects, name) => {
    const earlier = lookUp(suspects, name) ?? { rounds, sinceMs: nowMs }
    return HashMap.set(suspects, name, { ...earlier, rounds: Math.max(rounds, earlier.rounds) })
  }, state.suspects)
})

/**
 * Takes part in a roll call: suspects every peer on the ring, and sends a heartbeat to all nodes, which now suspect
 * this node too.
 */
export const callRoll = (state: State, nowMs: number): State => {
  if (nowMs - state.rollCallMs < rollCallSpacingMs) return state
  const peers = state.members.ring.filter((name) => name !== state.members.self)
  return broadcastHeartbeat(suspect({ ...state, rollCallMs: nowMs }, peers, misses.suspected, nowMs), nowMs)
}

/** Whether this node has had peers, but now receives nothing from any of them. */
export const isIsolated = ({ lost, members, suspects }: State): boolean =>
  Members.size(members) === 1
    ? !HashMap.isEmpty(lost)
    : HashMap.size(suspects) === Members.size(members) - 1 &&
      HashMap.every(suspects, ({ rounds }) => rounds >= misses.unreachable)

/**
 * Whether rounds are so slow that a suspect is still a member although its failure timeout has passed by the clock.
 * Other nodes may have declared it dead already.
 */
export const isViewStale = ({ members, suspects }: State, nowMs: number): boolean =>
  HashMap.some(
    suspects,
    ({ sinceMs }, name) => nowMs - sinceMs > failureTimeoutOf(Members.get(members, name)) + heartbeatIntervalMs
  )

/** The peers whose heartbeats this node expects, each with the time at which its first round of probes begins. */
const deadlines = ({ contacts, members }: State): ReadonlyArray<readonly [name: NodeId, lateMs: number]> =>
  Members.predecessors(members).map((name) => [
    name,
    (lookUp(contacts, name)?.heardMs ?? 0) + heartbeatIntervalMs + roundMs
  ])

/** When the next round should begin. A round begins with a ping to the NATS server. */
export const roundDueMs = (state: State): number => {
  const isIdle = HashMap.isEmpty(state.suspects) && state.discovery === undefined
  const lateMs = isIdle ? Math.min(...deadlines(state).map(([, atMs]) => atMs)) : -Infinity
  return Math.max(state.roundBeganMs + roundMs, lateMs)
}

/**
 * How many missed rounds this round counts as, for a suspect that is past `misses.suspected`, and so has been probed.
 * It can be more than one, because the suspect had time to answer while this node was paused, or while the ping crossed
 * a slow link. A single slow ping may instead mean that the NATS server hung, so only the shorter of the last two round
 * trips counts.
 */
const roundsElapsed = ({ probedMs, roundBeganMs }: State, beganMs: number, nowMs: number): number => {
  const previousRoundTripMs = Math.max(0, probedMs - roundBeganMs)
  const elapsedMs = beganMs - probedMs + Math.min(nowMs - beganMs, previousRoundTripMs)
  return Math.min(maxRoundsAtOnce, Math.max(1, elapsedMs / roundMs))
}

/**
 * A suspect's count of missed rounds, corrected for an outage of this node's connection. No round counts during an
 * outage. But a member that is unresponsive before and after the outage is assumed to have been so throughout, so its
 * count catches up with the clock. The count is capped, so that the member still has as many rounds to answer as any
 * peer has after a connect.
 */
const roundsMissed = ({ rounds, sinceMs }: Suspect, timeoutMs: number, untilMs: number): number => {
  if (rounds < misses.silent) return rounds
  const maxRounds = (timeoutMs - FailureTimeout.defaultMs) / roundMs + misses.afterConnect
  return Math.max(rounds, Math.floor(Math.min((untilMs - sinceMs) / roundMs, maxRounds)))
}

const declareDead = (state: State, name: NodeId, nowMs: number): State => {
  const { lost, lostJoiners, members } = state
  const peer = Members.get(members, name)
  const loss = { process: peer?.process ?? "", atMs: nowMs }
  return {
    ...drop(state, name),
    lost: HashMap.set(lost, name, loss),
    lostPossibleDisks: peer?.durable === false ? state.lostPossibleDisks : HashSet.add(state.lostPossibleDisks, name),
    lostJoiners: peer?.initial_sync_done === false ? HashMap.set(lostJoiners, name, loss) : lostJoiners
  }
}

/**
 * Ends a round. The NATS server has answered a ping that was sent at `beganMs`, so every message that it had queued for
 * this node by then has arrived.
 */
export const onRound = (before: State, beganMs: number, nowMs: number): Transition => {
  const late = deadlines(before).flatMap(([name, lateMs]) =>
    lateMs <= beganMs && !HashMap.has(before.suspects, name) ? [name] : []
  )
  const elapsed = roundsElapsed(before, beganMs, nowMs)
  const earlier = suspect(before, late, 0, nowMs).suspects
  const suspects = HashMap.map(earlier, (one, name) => {
    const rounds = roundsMissed(one, failureTimeoutOf(Members.get(before.members, name)), before.probedMs)
    return { ...one, rounds: rounds + (rounds > misses.suspected ? elapsed : 1) }
  })
  let state: State = { ...before, suspects, roundBeganMs: beganMs, probedMs: nowMs }
  const watched = Members.predecessors(before.members)
  const outputs: Array<Output> = []
  for (const [name, { rounds }] of suspects) {
    const peer = Members.get(before.members, name)
    const isProbed = rounds < misses.silent ? watched.includes(name) || rounds > misses.suspected : rounds % 4 < elapsed
    if (heartbeatIntervalMs + rounds * roundMs >= failureTimeoutOf(peer)) {
      state = declareDead(state, name, nowMs)
      outputs.push({ _tag: "Change", peer: name, change: "lost" })
      continue
    }
    const members = rounds >= misses.silent ? Members.markSilent(state.members, name) : state.members
    if (members !== state.members) state = { ...state, members, epoch: state.epoch + 1 }
    if (isProbed && peer !== undefined) outputs.push(send(name, challengeOf(before, nowMs)))
  }
  const roundsOf = (name: NodeId): number => lookUp(suspects, name)?.rounds ?? 0
  const accused = watched.filter((name) =>
    [misses.suspected, misses.repeated].some(
      (mark) => (lookUp(earlier, name)?.rounds ?? 0) < mark && roundsOf(name) >= mark
    )
  )
  outputs.push(...accused.map((node) => send(undefined, { type: "suspect", node })))
  // If all nodes that this one watches are down, the node before them on the ring has no watcher left, and may be down
  // unnoticed.
  const hasBlindSpot =
    before.members.ring.length > watched.length + 1 && watched.every((name) => roundsOf(name) >= misses.suspected)
  // The roll call is sent again when the `suspect` messages are repeated. A node that has received the first call
  // ignores the second.
  return accused.length > 0 && hasBlindSpot
    ? [callRoll(state, nowMs), [...outputs, send(undefined, { type: "roll_call" })]]
    : [state, outputs]
}
