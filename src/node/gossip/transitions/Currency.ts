/**
 * Whether a node with a link is current. That is a lease, which a proof renews: an equal digest, or a complete pull. A proof counts from
 * when it was made and not from when it is handled, so a backlog, a pause and a link that only sends all let the lease run out.
 *
 * Times are in ms of `Env.now`.
 */
import type { NodeId } from "../../protocol/Message.ts"
import * as Readiness from "../../runtime/transport/Readiness.ts"
import * as Digest from "../data/Digest.ts"
import { maxSkewMs } from "../data/MeetingClock.ts"
import { digestAsOf, type Lag, type State, updatePulls } from "../State.ts"
import * as Schedule from "./Schedule.ts"

/** For how long a proof lasts. */
export const leaseMs = 5000

/** A node whose proof is this old asks for a new one. In a cluster that publishes, digests come sooner. */
export const renewAfterMs = 3000

/** A peer that has shown that it is ahead counts as such for this long, because a congested route delivers in bursts. */
const lagMemoryMs = 10_000

const nowOf = ({ clock }: State): number => clock.timeMs - clock.leadMs

/** When the lease runs out. A node without a ready peer has nothing to compare itself with. */
export const expiryMs = (state: State): number =>
  state.link?.hasCurrentPeer === true && Schedule.repairs(state) ? state.pulls.verifiedMs + leaseMs : Infinity

/** The peers that have lately shown that they are ahead. */
const lagsOf = (state: State): ReadonlyArray<readonly [NodeId, Lag]> =>
  [...state.pulls.lags].filter(([, { shownMs }]) => nowOf(state) < shownMs + lagMemoryMs)

/** The peers that have been ahead for so long that this node is not current. */
export const peersAhead = (state: State): ReadonlyArray<NodeId> =>
  lagsOf(state).flatMap(([peer, { shownMs, sinceMs }]) => (shownMs - sinceMs > renewAfterMs ? [peer] : []))

/** This node may lack something that a peer had at a time of the meeting clock. */
export const markBehind = (state: State, peer: NodeId, upToMs: number): State => {
  const lags = new Map(lagsOf(state))
  const lag = {
    sinceMs: Math.min(upToMs - state.clock.leadMs, lags.get(peer)?.sinceMs ?? Infinity),
    shownMs: nowOf(state)
  }
  return state.link === undefined ? state : updatePulls(state, { lags: lags.set(peer, lag) })
}

/** Whether a message that was sent at this time of the meeting clock has taken longer than a lease lasts. */
export const isLate = ({ clock }: State, sentMs: number): boolean => sentMs < clock.timeMs - leaseMs

/** If a peer's message is late, so are its writes since then. The time of a clock that this node does not follow says nothing. */
export const markIfLate = (state: State, peer: NodeId, sentMs: number): State =>
  isLate(state, sentMs)
    ? markBehind(state, peer, sentMs < state.clock.timeMs - maxSkewMs ? state.clock.timeMs : sentMs)
    : state

/**
 * This node has all that a peer had at a time. Only a recent proof also ends the lag behind that peer: on a congested route, a late
 * message would otherwise clear the lag that it has just shown.
 */
export const markVerified = (state: State, peer: NodeId, asOfMs: number): State => {
  const lags = new Map(lagsOf(state))
  if (nowOf(state) - asOfMs <= renewAfterMs) lags.delete(peer)
  const { tooLarge, verifiedMs } = state.pulls
  // After a clock was set back, a proof may be dated in the future. It must not give a longer lease.
  return updatePulls(state, {
    verifiedMs: Math.max(verifiedMs, Math.min(asOfMs, nowOf(state))),
    lags,
    tooLarge: lags.size > 0 ? tooLarge : []
  })
}

/** This node's digest as of a time of the meeting clock equals a peer's. */
export const markEqual = (state: State, peer: NodeId, { up_to }: Digest.AsOf): State =>
  markVerified(state, peer, up_to - state.clock.leadMs)

/** The state with a renewed lease, if a peer's digest equals this node's as of the same time. */
export const verify = (state: State, peer: NodeId, theirs: Digest.AsOf | undefined): State | undefined => {
  const ours = theirs && digestAsOf(state, theirs.up_to)
  return ours !== undefined && theirs !== undefined && Digest.equals(ours, theirs)
    ? markEqual(state, peer, ours)
    : undefined
}

/** When the readiness next changes by time alone. */
export const dueMs = (state: State): number => {
  if (state.link === undefined) return Infinity
  const times = [expiryMs(state), ...lagsOf(state).map(([, { shownMs }]) => shownMs + lagMemoryMs)]
  return Math.min(...times.filter((atMs) => atMs > nowOf(state)))
}

/** Whether a node that has started without data has lost the peer that had it. Only an operator can know whether that will return. */
export const hasLostSource = ({ link, pulls: { catchUp } }: State): boolean =>
  catchUp?.isFirst === true &&
  (link?.isIsolated === true || (catchUp.source !== undefined && link?.peers?.has(catchUp.source) !== true))

const whileCatchingUp = (state: State): string => {
  const { active, catchUp } = state.pulls
  if (hasLostSource(state) && state.link?.hasCurrentPeer !== true) {
    return `lost ${catchUp?.source ?? "its peers"} before it had all data: start that again, or start any other node to go on with the data that is left`
  }
  return active === undefined ? "looking for peers" : `catching up with ${active.peer}`
}

/**
 * Whether this node may lack something that its cluster has, and why. It ceases to be ready only if it knows that it is behind and agrees
 * with no peer. So one sick node cannot take the others out of service.
 */
export const readiness = (state: State): Readiness.Readiness => {
  const { isFull, link, pulls } = state
  if (link?.isConnected === false) return Readiness.disconnected
  if (isFull) return Readiness.outOfMemory
  if (pulls.catchUp !== undefined) return Readiness.catchingUp(whileCatchingUp(state))
  if (link?.isIsolated === true) return Readiness.isolated
  if (nowOf(state) >= expiryMs(state)) {
    const [lag] = lagsOf(state)
    return lag === undefined ? Readiness.unverified : Readiness.catchingUp(`fallen behind ${lag[0]}`)
  }
  const [ahead] = peersAhead(state)
  if (ahead === undefined) return Readiness.current
  const advice =
    pulls.tooLarge.length > 0 ? "raise max_payload of the NATS servers" : "if that lasts, look at the link between them"
  return Readiness.stale(`lacks some of what ${ahead} has: ${advice}`)
}
