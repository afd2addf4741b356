/**
 * Anti-entropy: finds what loss, partitions or crashes have kept from a node. Sketches and Pull repair it.
 *
 * Nodes compare digests of what was listed up to the same time, so a difference is a loss. A host's list carries one; so while values
 * spread by meetings, a comparison costs no message. Otherwise a node now and then sends one to a random peer. A node that publishes
 * sends it to all, unless it has lately heard an equal one. Equal digests are not answered.
 */
import type { Env } from "../../runtime/parts/Component.ts"
import * as Output from "../../runtime/parts/Output.ts"
import type { NodeId } from "../../protocol/Message.ts"
import * as Backoff from "../data/Backoff.ts"
import * as Digest from "../data/Digest.ts"
import * as Wait from "../data/Wait.ts"
import { type GossipOffer, send } from "../Messages.ts"
import { andThen, digestAsOf, publishAddress, type State, type Step, update, updateRepair } from "../State.ts"
import * as Currency from "./Currency.ts"
import * as Delivery from "./Delivery.ts"
import * as Legacy from "./Legacy.ts"
import * as Outbound from "./Outbound.ts"
import * as Pull from "./Pull.ts"
import * as Schedule from "./Schedule.ts"
import * as Sketches from "./Sketches.ts"

/** With attendance 1, nearly all lists have arrived after this many host waits. */
const waitsUntilSettled = 2.2

/** A peer was heard from. */
export const markPeerSeen = (state: State): State => {
  const { backoff } = state.repair
  return backoff === undefined
    ? state
    : updateRepair(state, { backoff: Backoff.markPeerSeen(backoff, state.clock.timeMs) })
}

/**
 * The digest as of the latest time whose lists have arrived; undefined if this node does not compare. A host passes how long it has
 * waited: if that was longer than needed, as in the first meetings, the hosts before it have waited as long.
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

/** A list has served as a comparison: of this node with its host, or of this host with all nodes. */
export const onListCompared = (state: State): State => {
  const { backoff } = state.repair
  if (backoff === undefined) return state
  return updateRepair(state, {
    backoff: Backoff.onEqualList(backoff, state.clock.timeMs, Schedule.comparisonIntervalMs(state))
  })
}

/** This node's digest as of the same time; undefined if that is too long ago, or still to come by this node's clock. */
const counterpartOf = (state: State, { up_to }: Digest.AsOf): Digest.AsOf | undefined =>
  up_to > state.clock.timeMs ? undefined : digestAsOf(state, up_to)

/** Two digests are equal: each node has what the other had listed. */
const markEqual = (state: State, ours: Digest.AsOf, peer: NodeId, env: Env): State =>
  Delivery.onEqualDigest(Currency.markEqual(state, peer, ours), peer, env)

/** Two digests differ. With a link, the node that has less pulls. Without one, an IBLT saves round trips, and every version speaks it. */
const startRepair = (
  before: State,
  ours: Digest.AsOf,
  theirs: Digest.AsOf,
  peer: NodeId,
  isHost: boolean,
  env: Env
): Step => {
  const state = ours.count > theirs.count ? before : Currency.markBehind(before, peer, theirs.up_to)
  const { clock, link, repair, store } = state
  if (!Schedule.repairs(state) || Pull.isTransferring(state) || clock.timeMs < repair.busyUntilMs) return [state, []]
  const note = Output.note(
    `differs from ${isHost ? "host " : ""}${peer}: ${ours.count} values here, ${theirs.count} there`
  )
  const started = (): Step => {
    if (store.iblt !== undefined && (link === undefined || !Legacy.isModern(state, peer))) {
      // A node that catches up does so with one peer at a time.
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

/** Compares this node with the digest in a host's list. */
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
  // A digest that has taken this long shows nothing, except that its sender's writes are late too. Clocks that are more than a day apart
  // never agree on a time. A pull needs none.
  const isLate = Currency.isLate(state, theirs.up_to)
  if ((isLate || theirs.up_to > state.clock.timeMs) && state.link !== undefined && Legacy.isModern(state, peer)) {
    return Pull.enqueue(Currency.markIfLate(state, peer, theirs.up_to), { peer, mayOffer: true }, env)
  }
  const ours = counterpartOf(state, theirs)
  if (ours === undefined) return [state, []]
  if (!Digest.equals(ours, theirs)) return startRepair(state, ours, theirs, peer, false, env)
  const { backoff } = state.repair
  if (backoff === undefined) return [state, []]
  const [nowMs, baseMs] = [state.clock.timeMs, Schedule.comparisonIntervalMs(state)]
  // The first node keeps its pace. If it put its digest off by the latency of another's, the leases of all would fall due at once.
  const published = env.nodes[0] === env.self ? backoff : Backoff.afterPublish(nowMs, baseMs)
  const next = publishAddress(state) === undefined ? Backoff.increase(backoff, nowMs, baseMs) : published
  return [updateRepair(markEqual(state, ours, peer, env), { backoff: next }), []]
}

/** `gossip_offer`. One without a time follows a pull the other way, so it is not answered with an offer in turn. */
export const onOffer = (state: State, { ack, up_to }: typeof GossipOffer.Type, peer: NodeId, env: Env): Step =>
  (ack === undefined ? Schedule.repairs(state) : Delivery.mayAcknowledge(state))
    ? Pull.enqueue(state, { peer, upToMs: up_to, ackId: ack, mayOffer: up_to !== undefined }, env)
    : [state, []]

/** The members have changed, perhaps because a partition has healed: this node compares at once. If all publish, one goes first. */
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
  // During discovery a publish could reach an unknown peer that lacks this component, and answers with an error.
  // Each known peer still needs the digest, to renew its lease.
  const [peers, selection] =
    all === undefined
      ? state.selection.take(1, undefined, env)
      : [link?.isDiscovered === false ? Outbound.peersOf(env) : [all], state.selection]
  const isSilent = link?.isConnected === false || Legacy.forbidsComparison(state)
  const confirmed = isSilent ? undefined : settledDigest(state, clock.timeMs)
  const outputs =
    confirmed === undefined ? [] : peers.map((peer) => send(peer, { type: "gossip", kind: "compare", confirmed }))
  return [updateRepair(update(state, { selection }), { backoff, host: undefined }), outputs]
}
