/**
 * Whether a node with a link is current. That is a lease, which a proof renews: an equal digest, or a complete pull. A proof counts from
 * when it was made and not from when it is handled, so a backlog, a pause and a link that only sends all let the lease run out.
 * Times are in ms of `Env.now`.
 */
import type { NodeId } from "../../protocol/Message.ts"
import { hasReadyPeer, type Link } from "../../runtime/transport/Link.ts"
import * as Readiness from "../../runtime/transport/Readiness.ts"
import * as Digest from "../data/Digest.ts"
import { maxSkewMs } from "../data/MeetingClock.ts"
import * as Pages from "../data/Pages.ts"
import type { Page } from "../Messages.ts"
import { digestAsOf, type Lag, type Pull, type State, updateLease } from "../State.ts"
import * as Schedule from "./Schedule.ts"

/** For how long a proof lasts. */
export const leaseMs = 5000

/** A node whose proof is this old asks for a new one. In a cluster that publishes, digests come sooner. */
export const renewAfterMs = 3000

/** A peer that has shown that it is ahead counts as such for this long, because a congested route delivers in bursts. */
const lagMemoryMs = 10_000

const nowOf = ({ clock }: State): number => clock.timeMs - clock.leadMs

/**
 * When the lease runs out. A node without a ready peer has nothing to compare itself with. A forward jump of the wall clock voids the proofs before
 * it: the machine may have been suspended, and its monotonic clock with it.
 */
export const expiryMs = (state: State): number => {
  const { clock, lease, link } = state
  if (hasReadyPeer(link) !== true || !Schedule.repairs(state)) return Infinity
  return lease.verifiedMs < clock.jumpedMs ? -Infinity : lease.verifiedMs + leaseMs
}

/** The peers that have lately shown that they are ahead. */
const lagsOf = (state: State): ReadonlyArray<readonly [NodeId, Lag]> =>
  [...state.lease.lags].filter(([, { shownMs }]) => nowOf(state) < shownMs + lagMemoryMs)

/** The peers that are so far ahead, or have been for so long, that this node is not current. */
export const peersAhead = (state: State): ReadonlyArray<NodeId> => [
  ...state.lease.backlogs.keys(),
  ...lagsOf(state).flatMap(([peer, { overdueMs, shownMs }]) => (shownMs >= overdueMs ? [peer] : []))
]

/** The labels of the items that pulls could not bring, because no message can carry them. */
export const tooLargeLabels = ({ lease }: State): ReadonlySet<string> =>
  new Set([...lease.lags.values()].flatMap(({ tooLarge }) => tooLarge))

/** Forgets the backlogs that the node has fetched, or whose peers it has given up. */
export const dropBacklogs = (state: State, isOver: (peer: NodeId, digest: Digest.Digest) => boolean): State =>
  updateLease(state, { backlogs: new Map([...state.lease.backlogs].filter((backlog) => !isOver(...backlog))) })

/** This node may lack something that a peer had at a time of the meeting clock. Repair gets some time to bring it, unless it is too large. */
export const markBehind = (state: State, peer: NodeId, upToMs: number, omitted?: ReadonlyArray<string>): State => {
  if (state.link === undefined) return state
  const lags = new Map(lagsOf(state))
  const [earlier, graceMs] = [lags.get(peer), omitted === undefined ? renewAfterMs : 0]
  const overdueMs = Math.min(upToMs - state.clock.leadMs + graceMs, earlier?.overdueMs ?? Infinity)
  const tooLarge = omitted ?? earlier?.tooLarge ?? []
  return updateLease(state, { lags: lags.set(peer, { overdueMs, shownMs: nowOf(state), tooLarge }) })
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
const markVerified = (state: State, peer: NodeId, asOfMs: number): State => {
  const lags = new Map(lagsOf(state))
  if (nowOf(state) - asOfMs <= renewAfterMs) {
    const settled = new Set(lags.get(peer)?.tooLarge)
    lags.delete(peer)
    // Other peers may have named the same items.
    for (const [other, lag] of lags)
      lags.set(other, { ...lag, tooLarge: lag.tooLarge.filter((one) => !settled.has(one)) })
  }
  // After a clock was set back, a proof may be dated in the future. It must not give a longer lease.
  const verifiedMs = Math.max(state.lease.verifiedMs, Math.min(asOfMs, nowOf(state)))
  return dropBacklogs(updateLease(state, { verifiedMs, lags }), (other) => other === peer)
}

/** This node's digest as of a time of the meeting clock equals a peer's. */
export const markEqual = (state: State, peer: NodeId, { up_to }: Digest.AsOf): State =>
  markVerified(state, peer, up_to - state.clock.leadMs)

/** The state with a renewed lease, if a peer's digest equals this node's as of the same time. */
export const verify = (state: State, peer: NodeId, theirs: Digest.AsOf | undefined): State | undefined => {
  const ours = theirs && digestAsOf(state, theirs.up_to)
  return ours && theirs && Digest.equals(ours, theirs) ? markEqual(state, peer, ours) : undefined
}

/**
 * A page has come, and the pull goes on. Digests are not compared meanwhile, so its items show that the peer is ahead.
 * More than fits into a page is a **backlog**, which gets no time for repair and is not forgotten.
 */
export const onPage = (before: State, { peer, transfer }: Pull, { covered, digest }: Page, hasNews: boolean): State => {
  const state = hasNews && before.catchUp === undefined ? markBehind(before, peer, before.clock.timeMs) : before
  const { lease, link, settings, store } = state
  const isBacklog =
    (hasNews && covered < transfer.buckets.length) ||
    digest.count - store.digest.count > Pages.boundsOf(settings).message_values
  if (!isBacklog || link === undefined || !Schedule.repairs(state)) return state
  return updateLease(state, { backlogs: new Map(lease.backlogs).set(peer, digest) })
}

/** A pull is complete. The proof of a long catch-up is about to run out, so the node counts as behind until it has a new one. */
export const onPulled = (before: State, { beganMs, peer, transfer }: Pull): State => {
  const { clock, store } = before
  const isLong = before.catchUp !== undefined && nowOf(before) - beganMs > renewAfterMs
  // The rest of another peer's backlog may have come from this one.
  const fetched = dropBacklogs(before, (other, digest) => other === peer || Digest.equals(store.digest, digest))
  const state = isLong ? markBehind(fetched, peer, clock.timeMs) : markVerified(fetched, peer, beganMs)
  return transfer.omitted === undefined ? state : markBehind(state, peer, clock.timeMs, transfer.omitted)
}

/** A node that was current without a proof has a whole lease in which to get one. One that hears nobody needs a new one. */
export const onMembers = (state: State, previous: Link): State => {
  if (state.link?.isIsolated === true) return updateLease(state, { verifiedMs: -Infinity })
  const wasExempt = hasReadyPeer(previous) === false && previous.isIsolated !== true && state.catchUp === undefined
  return wasExempt && hasReadyPeer(state.link) === true ? updateLease(state, { verifiedMs: nowOf(state) }) : state
}

/** When the readiness next changes by time alone. */
export const dueMs = (state: State): number => {
  if (state.link === undefined) return Infinity
  const times = [expiryMs(state), ...lagsOf(state).map(([, { shownMs }]) => shownMs + lagMemoryMs)]
  return Math.min(...times.filter((atMs) => atMs > nowOf(state)))
}

/** Whether a node that has caught up is still current. It has fallen behind if a peer is ahead, and it agrees with none. */
export const assess = (state: State): Readiness.Readiness => {
  if (state.link?.isIsolated === true) return Readiness.isolated
  if (nowOf(state) >= expiryMs(state)) {
    const [lag] = lagsOf(state)
    return lag === undefined ? Readiness.unverified : Readiness.catchingUp(`fallen behind ${lag[0]}`)
  }
  const [ahead] = peersAhead(state)
  if (ahead === undefined) return Readiness.current
  const isTooLarge = tooLargeLabels(state).size > 0
  const advice = isTooLarge ? "raise max_payload of the NATS servers" : "if that lasts, look at the link between them"
  return Readiness.stale(`lacks some of what ${ahead} has: ${advice}`)
}
