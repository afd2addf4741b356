/**
 * Anti-entropy: finds out that a node has missed items because of lost messages, partitions or crashes. Sketches.ts and
 * Pull.ts then repair the difference.
 *
 * Two nodes compare digests of the items that were listed up to the same past time. Items in flight do not count, so a
 * difference means that a message was lost. A digest reaches a peer in one of three ways:
 * - Every list has its host's digest. So while values spread by meetings, comparing costs no extra message.
 * - Otherwise a node sends its digest to a random peer from time to time.
 * - A node that publishes sends its digest to all nodes, unless it has recently received an equal digest.
 *
 * A node does not answer a digest that equals its own.
 */
import type { Env } from "../../runtime/parts/Component.ts"
import * as Output from "../../runtime/contract/Output.ts"
import type { NodeId } from "../../protocol/Message.ts"
import * as Backoff from "../data/Backoff.ts"
import * as Digest from "../data/Digest.ts"
import * as Wait from "../data/Wait.ts"
import { type GossipOffer, send } from "../Messages.ts"
import { andThen, digestAsOf, publishAddress, type State, type Step, update, updateRepair } from "../State.ts"
import * as Freshness from "../replication/Freshness.ts"
import * as Delivery from "../replication/Delivery.ts"
import * as Outbound from "../primitives/Outbound.ts"
import * as Pull from "../replication/Pull.ts"
import * as Schedule from "../primitives/Schedule.ts"
import * as Sketches from "./Sketches.ts"

/** With attendance 1, nearly all lists of a meeting have arrived after this multiple of the host's wait. */
const waitsUntilSettled = 2.2

/** Records that a message from some peer has arrived. */
export const markPeerSeen = (state: State): State => {
  const { backoff } = state.repair
  return backoff === undefined
    ? state
    : updateRepair(state, { backoff: Backoff.markPeerSeen(backoff, state.clock.timeMs) })
}

/**
 * This node's digest, as of a time so long ago that all lists sent until then should have arrived. Undefined if the
 * node cannot compare at present, as when repair is off or a pull is under way.
 *
 * A host passes how long it has waited as `waitedMs`. In the first meetings, that is longer than the measured wait. The
 * hosts before it have then waited as long, so the digest must lie further back.
 */
export const settledDigest = (state: State, nowMs: number, waitedMs = 0): Digest.AsOf | undefined => {
  if (!Schedule.repairs(state) || Pull.isTransferring(state)) return undefined
  const { meetings, settings } = state
  // A node that publishes holds no meetings in which it could measure the latency.
  const measuredMs = publishAddress(state) === undefined ? meetings.waitMs : undefined
  // With attendance below 1 hosts wait for a shorter time, but their lists take as long as ever.
  const lagMs = (waitsUntilSettled * Math.max(waitedMs, measuredMs ?? Wait.initialWaitMs)) / settings.attendance ** 2
  return digestAsOf(state, Math.floor(nowMs - lagMs))
}

/**
 * Records that a list's digest has served as a comparison, because this node has sent the list, or has found the digest
 * equal to its own.
 */
export const onListCompared = (state: State): State => {
  const { backoff } = state.repair
  if (backoff === undefined) return state
  return updateRepair(state, {
    backoff: Backoff.onEqualList(backoff, state.clock.timeMs, Schedule.comparisonIntervalMs(state))
  })
}

/**
 * This node's digest as of the same time as a peer's digest. Undefined if that time is too long ago, or is in the
 * future by this node's clock.
 */
const counterpartOf = (state: State, { up_to }: Digest.AsOf): Digest.AsOf | undefined =>
  up_to > state.clock.timeMs ? undefined : digestAsOf(state, up_to)

/** Records that a peer's digest equals this node's, so each node has all that the other had listed. */
const markEqual = (state: State, ours: Digest.AsOf, peer: NodeId, env: Env): State =>
  Delivery.onEqualDigest(Freshness.markEqual(state, peer, ours), peer, env)

/**
 * Starts a repair because two digests differ. With a link, the node with fewer items pulls. A set without a link sends
 * an IBLT instead, which takes fewer round trips.
 */
const startRepair = (
  before: State,
  ours: Digest.AsOf,
  theirs: Digest.AsOf,
  peer: NodeId,
  isHost: boolean,
  env: Env
): Step => {
  const state = ours.count > theirs.count ? before : Freshness.markBehind(before, peer, theirs.up_to)
  const { clock, link, repair, store } = state
  if (!Schedule.repairs(state) || Pull.isTransferring(state) || clock.timeMs < repair.busyUntilMs) return [state, []]
  const note = Output.note(
    `differs from ${isHost ? "host " : ""}${peer}: ${ours.count} values here, ${theirs.count} there`
  )
  const started = (): Step => {
    if (store.iblt !== undefined && link === undefined) {
      // A node that has switched from IBLTs to a pull repairs with no other peer until that pull ends.
      if (state.pulls.active !== undefined && state.pulls.active.peer !== peer) return [state, []]
      return isHost
        ? Sketches.begin(state, peer, 0, ours)
        : Sketches.begin(state, peer, Math.abs(ours.count - theirs.count))
    }
    if (ours.count > theirs.count) return [state, [send(peer, { type: "gossip_offer", up_to: ours.up_to })]]
    return Pull.enqueue(state, { peer, upToMs: ours.up_to, mayOffer: true }, env)
  }
  return andThen(started(), (next) => [next, [note]])
}

/** Compares this node's digest with the digest in a host's list. */
export const compareWithHost = (state: State, theirs: Digest.AsOf, host: NodeId, env: Env): Step => {
  const ours = counterpartOf(state, theirs)
  if (ours === undefined) return [state, []]
  return Digest.equals(ours, theirs)
    ? [onListCompared(markEqual(state, ours, host, env)), []]
    : startRepair(state, ours, theirs, host, true, env)
}

/** `gossip` of kind `compare`: an equal digest makes this node back off; a different one starts a repair. */
export const onCompare = (state: State, theirs: Digest.AsOf, peer: NodeId, env: Env): Step => {
  if (!Schedule.repairs(state)) return [state, []]
  // The node pulls instead of comparing in two cases, because a pull needs no common time:
  // - The digest took longer to arrive than a lease lasts. It shows only that its sender's writes are late too.
  // - The two clocks are more than a day apart, so the nodes never agree on a time.
  const isLate = Freshness.isLate(state, theirs.up_to)
  if ((isLate || theirs.up_to > state.clock.timeMs) && state.link !== undefined) {
    return Pull.enqueue(Freshness.markIfLate(state, peer, theirs.up_to), { peer, mayOffer: true }, env)
  }
  const ours = counterpartOf(state, theirs)
  if (ours === undefined) return [state, []]
  if (!Digest.equals(ours, theirs)) return startRepair(state, ours, theirs, peer, false, env)
  const { backoff } = state.repair
  if (backoff === undefined) return [state, []]
  const nowMs = state.clock.timeMs
  const baseMs = Schedule.comparisonIntervalMs(state)
  // After an equal published digest, a node postpones publishing its own. The first node of the membership does not.
  // Otherwise the gap between digests would grow by the latency of the peer's digest, and all nodes would need to renew
  // their leases at once.
  const published = env.nodes[0] === env.self ? backoff : Backoff.afterPublish(nowMs, baseMs)
  const next = publishAddress(state) === undefined ? Backoff.increase(backoff, nowMs, baseMs) : published
  return [updateRepair(markEqual(state, ours, peer, env), { backoff: next }), []]
}

/**
 * `gossip_offer`: pulls from the sender. An offer without `up_to` may be the result of the sender's own pull from this
 * node. So this node makes no offer in return, or the two could invite each other for ever.
 */
export const onOffer = (state: State, { ack, up_to }: typeof GossipOffer.Type, peer: NodeId, env: Env): Step =>
  (ack === undefined ? Schedule.repairs(state) : Delivery.mayAcknowledge(state))
    ? Pull.enqueue(state, { peer, upToMs: up_to, ackId: ack, mayOffer: up_to !== undefined }, env)
    : [state, []]

/**
 * Schedules a comparison at once, because the members have changed, and perhaps a partition has healed. Among nodes
 * that publish, only the first of the membership compares at once. The others wait for a random share of the interval.
 */
export const compareNow = (before: State, env: Env): State => {
  const waitsForFirst = publishAddress(before) !== undefined && env.nodes[0] !== env.self
  const jitter = waitsForFirst ? (1 + env.random.nextDoubleUnsafe()) / 4 : 0
  const state = update(before, { publishing: { ...before.publishing, jitter } })
  const baseMs = Schedule.comparisonIntervalMs(state)
  return updateRepair(state, { backoff: Backoff.startWithin(state.clock.timeMs, baseMs, jitter * baseMs) })
}

/** When the next comparison is due, in ms of the meeting clock. `awakeMs` is when the node woke, by that clock. */
export const dueMs = (state: State, awakeMs: number): number =>
  Schedule.repairs(state) ? (state.repair.backoff?.dueMs ?? awakeMs + Schedule.comparisonIntervalMs(state)) : Infinity

/** Sends this node's digest, if a comparison is due. */
export const onTick = (state: State, env: Env): Step => {
  const { clock, link, repair } = state
  if (!Schedule.repairs(state) || (repair.backoff?.dueMs ?? -Infinity) > clock.timeMs) return [state, []]
  const baseMs = Schedule.comparisonIntervalMs(state)
  const all = env.nodes.length > 1 ? publishAddress(state) : undefined
  const toOne =
    repair.backoff === undefined
      ? Backoff.start(clock.timeMs, baseMs)
      : Backoff.onSent(repair.backoff, clock.timeMs, baseMs)
  const backoff = all === undefined ? toOne : Backoff.afterPublish(clock.timeMs, baseMs)
  // During discovery, a published digest could reach an unknown peer that lacks this component and would answer with an
  // error. So the digest goes to each known peer separately, because they need it to renew their leases.
  const [peers, selection] =
    all === undefined
      ? state.selection.take(1, undefined, env)
      : [link?.isDiscovered === false ? Outbound.peersOf(env) : [all], state.selection]
  const confirmed = link?.isConnected === false ? undefined : settledDigest(state, clock.timeMs)
  const outputs =
    confirmed === undefined ? [] : peers.map((peer) => send(peer, { type: "gossip", kind: "compare", confirmed }))
  return [updateRepair(update(state, { selection }), { backoff, host: undefined }), outputs]
}
