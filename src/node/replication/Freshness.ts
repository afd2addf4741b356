/**
 * Decides whether a node with a link is up to date (`current`). Times are in ms of `Env.now`.
 *
 * Being up to date is a lease, which the node renews with a *proof* that it has all that some peer had. A proof is
 * either a peer's digest that equals the node's own, or a complete pull. The lease counts from the time to which the
 * proof refers, not from when the node handles the proof. So the lease runs out by itself if the node has a backlog of
 * messages, is paused, or can send but not receive.
 */
import type { NodeId } from "../protocol/Message.ts"
import type { Link } from "../runtime/cluster/Link.ts"
import * as Readiness from "../runtime/cluster/Readiness.ts"
import * as Digest from "../gossip/data/Digest.ts"
import { maxSkewMs } from "../gossip/data/MeetingClock.ts"
import * as Pages from "../gossip/data/Pages.ts"
import type { Page } from "../gossip/Messages.ts"
import type { Pull } from "../gossip/State.ts"
import { type Lag, type State, updateLease } from "./State.ts"
import * as Schedule from "../gossip/primitives/Schedule.ts"

/** For how long a proof keeps the node up to date. */
export const leaseMs = 5000

/**
 * A node whose latest proof is this old asks a peer for its digest. In a cluster that publishes, digests normally
 * arrive sooner without being asked for.
 */
export const renewAfterMs = 3000

/**
 * The node remembers for this long that a peer was ahead. A congested route delivers in bursts, so a gap in the
 * evidence does not mean that the node has caught up.
 */
const lagMemoryMs = 10_000

const nowOf = ({ gossip: { clock } }: State): number => clock.timeMs - clock.leadMs

/**
 * When the lease runs out. It never does if repair is off, or if the node has no ready peer to compare itself with.
 *
 * A forward jump of the wall clock voids all earlier proofs. The machine may have been suspended, and its monotonic
 * clock does not count that time.
 */
export const expiryMs = (state: State): number => {
  const { gossip, lease, link } = state
  if (link?.hasReadyPeer !== true || !Schedule.repairs(state.gossip)) return Infinity
  return lease.verifiedMs < gossip.clock.jumpedMs ? -Infinity : lease.verifiedMs + leaseMs
}

/** The peers that have lately shown that they are ahead. */
const lagsOf = (state: State): ReadonlyArray<readonly [NodeId, Lag]> =>
  [...state.lease.lags].filter(([, { shownMs }]) => nowOf(state) < shownMs + lagMemoryMs)

/**
 * The peers that keep this node from being up to date: those that have a backlog for it, and those that were still
 * ahead after repair should have closed the gap.
 */
export const peersAhead = (state: State): ReadonlyArray<NodeId> => [
  ...state.lease.backlogs.keys(),
  ...lagsOf(state).flatMap(([peer, { overdueMs, shownMs }]) => (shownMs >= overdueMs ? [peer] : []))
]

/**
 * What to do about a value that is too large to reach a node. A reload of a NATS server is not enough, because a node
 * keeps the limit that its server named when the node connected.
 */
export const tooLargeAdvice = "raise max_payload of the NATS servers, and restart them"

/** The labels of the items that pulls could not bring, because they are too large for a message. */
export const tooLargeLabels = ({ lease }: State): ReadonlySet<string> =>
  new Set([...lease.lags.values()].flatMap(({ tooLarge }) => tooLarge))

/** Forgets the backlogs for which `isOver` holds: the node has fetched them, or their peers are no longer members. */
export const dropBacklogs = (state: State, isOver: (peer: NodeId, digest: Digest.Digest) => boolean): State =>
  updateLease(state, { backlogs: new Map([...state.lease.backlogs].filter((backlog) => !isOver(...backlog))) })

/**
 * Records that this node may lack items that a peer had at `upToMs`, a time of the meeting clock. Repair then has
 * `renewAfterMs` from that time to bring them. It gets no such grace period if `omitted` is given, because those items
 * are too large for a message.
 */
export const markBehind = (state: State, peer: NodeId, upToMs: number, omitted?: ReadonlyArray<string>): State => {
  if (state.link === undefined) return state
  const lags = new Map(lagsOf(state))
  const earlier = lags.get(peer)
  const graceMs = omitted === undefined ? renewAfterMs : 0
  const overdueMs = Math.min(upToMs - state.gossip.clock.leadMs + graceMs, earlier?.overdueMs ?? Infinity)
  const tooLarge = omitted ?? earlier?.tooLarge ?? []
  return updateLease(state, { lags: lags.set(peer, { overdueMs, shownMs: nowOf(state), tooLarge }) })
}

/** Whether a message that was sent at this time of the meeting clock has taken longer than a lease lasts. */
export const isLate = ({ gossip: { clock } }: State, sentMs: number): boolean => sentMs < clock.timeMs - leaseMs

/**
 * Marks this node as behind a peer whose message has arrived late, because the peer's writes since then are late too.
 * If the peer's clock is more than a day behind, `sentMs` is meaningless, and the present time is used instead.
 */
export const markIfLate = (state: State, peer: NodeId, sentMs: number): State =>
  isLate(state, sentMs)
    ? markBehind(state, peer, sentMs < state.gossip.clock.timeMs - maxSkewMs ? state.gossip.clock.timeMs : sentMs)
    : state

/**
 * Records a proof that this node has all that a peer had at `asOfMs`. Only a recent proof also clears the record that
 * the peer is ahead. Otherwise, on a congested route, a late message would mark the node as behind and clear that mark
 * at once.
 */
const markVerified = (state: State, peer: NodeId, asOfMs: number): State => {
  const lags = new Map(lagsOf(state))
  if (nowOf(state) - asOfMs <= renewAfterMs) {
    const settled = new Set(lags.get(peer)?.tooLarge)
    lags.delete(peer)
    // Other peers may have reported the same items as too large. Those reports are settled too.
    for (const [other, lag] of lags)
      lags.set(other, { ...lag, tooLarge: lag.tooLarge.filter((one) => !settled.has(one)) })
  }
  // After a clock was set back, a proof may be dated in the future. It must not give a longer lease.
  const verifiedMs = Math.max(state.lease.verifiedMs, Math.min(asOfMs, nowOf(state)))
  return dropBacklogs(updateLease(state, { verifiedMs, lags }), (other) => other === peer)
}

/** Records that a peer's digest equals this node's, both as of the time `upToMs` of the meeting clock. */
export const markEqual = (state: State, peer: NodeId, upToMs: number): State =>
  markVerified(state, peer, upToMs - state.gossip.clock.leadMs)

/**
 * Records a page (pull response) that is not the last of its pull. Digests are not compared during a pull, so new items
 * in the page are the evidence that the peer is ahead.
 *
 * If the peer has more new items than fit into a page, that is a **backlog**. Unlike a `Lag`, a backlog counts at once,
 * without a grace period for repair, and does not expire with time. The removals of expired items are not a backlog,
 * because readers do not see those items anyway.
 */
export const onPage = (before: State, { peer, transfer }: Pull, { covered, digest }: Page, hasNews: boolean): State => {
  const state = hasNews && before.catchUp === undefined ? markBehind(before, peer, before.gossip.clock.timeMs) : before
  const { lease, link } = state
  const { settings, store } = state.gossip
  const excess = digest.count - store.digest.count - Pages.boundsOf(settings).message_values
  const isBacklog =
    (hasNews && covered < transfer.buckets.length) || (excess > 0 && excess > (store.countExpiring?.(excess) ?? 0))
  if (!isBacklog || link === undefined || !Schedule.repairs(state.gossip)) return state
  return updateLease(state, { backlogs: new Map(lease.backlogs).set(peer, digest) })
}

/**
 * Records a complete pull, which is a proof as of the time when the pull began. After a long catch-up, that proof would
 * be about to run out, so the node instead counts as behind until it has a new proof.
 */
export const onPulled = (before: State, { beganMs, peer, transfer }: Pull): State => {
  const { clock, store } = before.gossip
  const isLong = before.catchUp !== undefined && nowOf(before) - beganMs > renewAfterMs
  // This pull may also have brought the rest of another peer's backlog.
  const fetched = dropBacklogs(before, (other, digest) => other === peer || Digest.equals(store.digest, digest))
  const state = isLong ? markBehind(fetched, peer, clock.timeMs) : markVerified(fetched, peer, beganMs)
  return transfer.omitted === undefined ? state : markBehind(state, peer, clock.timeMs, transfer.omitted)
}

/**
 * Adjusts the lease after a change of the members:
 * - A node that has lost contact with all its peers discards its proof, and needs a new one.
 * - A node without a ready peer needed no proof. When it gets such a peer, it has a whole lease in which to get a
 *   proof.
 */
export const onMembers = (state: State, previous: Link): State => {
  if (state.link?.isIsolated === true) return updateLease(state, { verifiedMs: -Infinity })
  const wasExempt = previous.hasReadyPeer === false && previous.isIsolated !== true && state.catchUp === undefined
  return wasExempt && state.link?.hasReadyPeer === true ? updateLease(state, { verifiedMs: nowOf(state) }) : state
}

/** When the readiness will next change without any input: when the lease runs out, or a `Lag` is forgotten. */
export const dueMs = (state: State): number => {
  if (state.link === undefined) return Infinity
  const times = [expiryMs(state), ...lagsOf(state).map(([, { shownMs }]) => shownMs + lagMemoryMs)]
  return Math.min(...times.filter((atMs) => atMs > nowOf(state)))
}

/**
 * Whether a node that has finished its catch-up is still up to date. It counts as `catching-up` again only if its lease
 * has run out and a peer is known to be ahead. If only one of the two holds, it is not up to date, but stays ready.
 */
export const assess = (state: State): Readiness.Readiness => {
  if (state.link?.isIsolated === true) return Readiness.isolated
  if (nowOf(state) >= expiryMs(state)) {
    const [lag] = lagsOf(state)
    return lag === undefined ? Readiness.unverified : Readiness.catchingUp(`fallen behind ${lag[0]}`)
  }
  const [ahead] = peersAhead(state)
  if (ahead === undefined) return Readiness.current
  const isTooLarge = tooLargeLabels(state).size > 0
  const advice = isTooLarge ? tooLargeAdvice : "if that lasts, look at the link between them"
  return Readiness.stale(`lacks some of what ${ahead} has: ${advice}`)
}
