/**
 * The failure detector, after SWIM and Rapid. A silent peer is probed in rounds, and is lost after a number of them.
 *
 * A round counts only when the server has answered a ping that was sent after it began. So a node judges others only while it could hear
 * them: not while it is disconnected, nor while its server hangs. Only a sign of life takes a missed round back.
 */
import * as HashMap from "effect/HashMap"
import type { NodeId } from "../../../node/protocol/Message.ts"
import * as FailureTimeout from "../FailureTimeout.ts"
import * as Legacy from "./Legacy.ts"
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

/** The time between two rounds of probes. The first begins when a heartbeat is this late. */
const roundMs = 250

/** What happens after a peer has missed so many rounds. From the last heartbeat, the suspicion takes 2 s. */
export const misses = {
  /** After a connect, the count begins below zero, because the peer may still be reconnecting too. */
  afterConnect: -6,
  /** Its watchers tell all nodes. From the next round on, those probe it too, because they may have missed its refutation. */
  suspected: 4,
  /** They repeat that, for nodes that have missed it. */
  repeated: 6,
  /** If all peers get this far, the node is isolated. That is before the first of them is lost. */
  unreachable: 9,
  /** It is lost, unless it has asked for longer. Then it is `silent` among the members, and is probed only once a second. */
  silent: (FailureTimeout.defaultMs - heartbeatIntervalMs) / roundMs
}

const rollCallSpacingMs = 2500

/** The most rounds that one pause or slow ping stands for. The server may have been paused too, so one alone must lose no peer. */
const maxRoundsAtOnce = 8

/** Suspects peers of having missed at least this many rounds. */
export const suspect = (state: State, names: ReadonlyArray<NodeId>, rounds: number, nowMs: number): State => ({
  ...state,
  roundBeganMs: HashMap.isEmpty(state.suspects) && state.discovery === undefined ? nowMs : state.roundBeganMs,
  suspects: names.reduce((suspects, name) => {
    const earlier = lookUp(suspects, name) ?? { rounds, sinceMs: nowMs }
    return HashMap.set(suspects, name, { ...earlier, rounds: Math.max(rounds, earlier.rounds) })
  }, state.suspects)
})

/** Suspects every node on the ring, and refutes the same suspicion at the others. */
export const callRoll = (state: State, nowMs: number): State => {
  if (nowMs - state.rollCallMs < rollCallSpacingMs) return state
  const peers = state.members.ring.filter((name) => name !== state.members.self)
  return broadcastHeartbeat(suspect({ ...state, rollCallMs: nowMs }, peers, misses.suspected, nowMs), nowMs)
}

/** Whether this node has had peers, and hears none of them. */
export const isIsolated = ({ lost, members, suspects }: State): boolean =>
  Members.size(members) === 1
    ? !HashMap.isEmpty(lost)
    : HashMap.size(suspects) === Members.size(members) - 1 &&
      HashMap.every(suspects, ({ rounds }) => rounds >= misses.unreachable)

/** Whether rounds are so slow that a suspect has outlasted its failure timeout by the clock. Other nodes may have dropped it. */
export const isViewStale = ({ members, suspects }: State, nowMs: number): boolean =>
  HashMap.some(
    suspects,
    ({ sinceMs }, name) => nowMs - sinceMs > failureTimeoutOf(Members.get(members, name)) + heartbeatIntervalMs
  )

/** The peers whose heartbeats this node expects, each with the time at which its first round of probes begins. */
const deadlines = ({ contacts, members }: State): ReadonlyArray<readonly [name: NodeId, lateMs: number]> => {
  const after = (silenceMs: number) => (name: NodeId) =>
    [name, (lookUp(contacts, name)?.heardMs ?? 0) + silenceMs + roundMs] as const
  return [
    ...Members.predecessors(members).map(after(heartbeatIntervalMs)),
    ...members.offRing.map(after(Legacy.timeoutMs(members) - 3 * heartbeatIntervalMs))
  ]
}

/** When the next round should begin, with a ping to the server. */
export const roundDueMs = (state: State): number => {
  const isIdle = HashMap.isEmpty(state.suspects) && state.discovery === undefined
  const lateMs = isIdle ? Math.min(...deadlines(state).map(([, atMs]) => atMs)) : -Infinity
  return Math.max(state.roundBeganMs + roundMs, lateMs)
}

/**
 * How many rounds a ping stands for, against a suspect that had been probed. The suspect could have answered while this node was paused, or while a
 * slow link carried the ping. One slow ping may mean that the server has hung, so the shorter of the last two round trips counts.
 */
const roundsElapsed = ({ probedMs, roundBeganMs }: State, beganMs: number, nowMs: number): number => {
  const previousRoundTripMs = Math.max(0, probedMs - roundBeganMs)
  const elapsedMs = beganMs - probedMs + Math.min(nowMs - beganMs, previousRoundTripMs)
  return Math.min(maxRoundsAtOnce, Math.max(1, elapsedMs / roundMs))
}

/**
 * No round counts during an outage. But a member that is silent before and after it has been silent throughout, so its
 * count catches up with the clock. It keeps as many rounds to answer as any peer has after a connect.
 */
const roundsMissed = ({ rounds, sinceMs }: Suspect, timeoutMs: number, untilMs: number): number => {
  if (rounds < misses.silent) return rounds
  const maxRounds = (timeoutMs - FailureTimeout.defaultMs) / roundMs + misses.afterConnect
  return Math.max(rounds, Math.floor(Math.min((untilMs - sinceMs) / roundMs, maxRounds)))
}

/** The server has answered a ping that was sent at `beganMs`, so all that it had for this node until then has arrived. */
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
      state = {
        ...drop(state, name),
        lost: HashMap.set(state.lost, name, { process: peer?.process ?? "", atMs: nowMs })
      }
      outputs.push({ _tag: "Change", peer: name, change: "lost" })
      continue
    }
    const members = rounds >= misses.silent ? Members.markSilent(state.members, name) : state.members
    if (members !== state.members) state = { ...state, members, epoch: state.epoch + 1 }
    if (isProbed && peer?.seq !== undefined) {
      outputs.push(send(name, Legacy.lacksHandshake(peer) ? { type: "probe" } : challengeOf(before, nowMs)))
    }
  }
  const roundsOf = (name: NodeId): number => lookUp(suspects, name)?.rounds ?? 0
  const accused = watched.filter((name) =>
    [misses.suspected, misses.repeated].some(
      (mark) => (lookUp(earlier, name)?.rounds ?? 0) < mark && roundsOf(name) >= mark
    )
  )
  outputs.push(...accused.map((node) => send(undefined, { type: "suspect", node })))
  // If all nodes that this one watches are down, nobody is left to watch the node before them on the ring.
  const hasBlindSpot =
    before.members.ring.length > watched.length + 1 && watched.every((name) => roundsOf(name) >= misses.suspected)
  // The call is repeated with the accusations. A node that has heard it before ignores it.
  return accused.length > 0 && hasBlindSpot
    ? [callRoll(state, nowMs), [...outputs, send(undefined, { type: "roll_call" })]]
    : [state, outputs]
}
