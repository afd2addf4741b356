/**
 * Anti-entropy: finds out that a node has missed items because of lost messages, partitions or crashes. Sketches.ts and
 * Pull.ts then repair the difference.
 *
 * Two nodes compare digests of the items that were listed up to the same past time. Items in flight do not count, so a
 * difference means that a message was lost. A digest reaches a peer in one of two ways:
 * - Every list has its host's digest. So while values spread by meetings, comparing costs no extra message.
 * - Otherwise a node sends its digest to a random peer from time to time.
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
import { digestAsOf, type PullTarget, type State, update, updateRepair } from "../State.ts"
import { type Fact, type Step } from "../Step.ts"
import * as Pull from "./Pull.ts"
import * as Schedule from "../primitives/Schedule.ts"
import * as Sketches from "./Sketches.ts"

/** With attendance 1, nearly all lists of a meeting have arrived after this multiple of the host's wait. */
const waitsUntilSettled = 2.2

/** Records that a message from some peer has arrived. */
export const markPeerSeen = (state: State): State => {
  const { backoff } = state.repair
  return backoff === undefined || backoff.peerSeenMs === state.clock.timeMs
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
  const { controls, meetings, settings } = state
  // Withheld items go to no meeting in which the node could measure the latency.
  const measuredMs = controls.withholdsWrites ? undefined : meetings.waitMs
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

/** Sends an IBLT, if the replica has one. Otherwise the node with fewer items pulls. */
const beginRepair = (state: State, ours: Digest.AsOf, theirs: Digest.AsOf, peer: NodeId, isHost: boolean): Step => {
  if (state.store.iblt !== undefined && !state.controls.prefersPull) {
    // A node that has switched from IBLTs to a pull repairs with no other peer until that pull ends.
    if (state.pull !== undefined && state.pull.peer !== peer) return [state, []]
    return isHost
      ? Sketches.begin(state, peer, 0, ours)
      : Sketches.begin(state, peer, Math.abs(ours.count - theirs.count))
  }
  if (ours.count > theirs.count) return [state, [send(peer, { type: "gossip_offer", up_to: ours.up_to })]]
  return [state, [{ _tag: "StartPull", target: { peer, upToMs: ours.up_to, mayOffer: true } }]]
}

/** Two digests differ. The node begins a repair, unless one is under way. */
const onDifference = (state: State, ours: Digest.AsOf, theirs: Digest.AsOf, peer: NodeId, isHost: boolean): Step => {
  const facts: ReadonlyArray<Fact> = ours.count > theirs.count ? [] : [{ _tag: "PeerAhead", peer, upToMs: ours.up_to }]
  const isBusy = Pull.isTransferring(state) || state.clock.timeMs < state.repair.busyUntilMs
  if (!Schedule.repairs(state) || isBusy) return [state, facts]
  const [next, outputs] = beginRepair(state, ours, theirs, peer, isHost)
  const note = Output.note(
    `differs from ${isHost ? "host " : ""}${peer}: ${ours.count} values here, ${theirs.count} there`
  )
  return [next, [...facts, ...outputs, note]]
}

/** Compares this node's digest with the digest in a host's list. */
export const compareWithHost = (state: State, theirs: Digest.AsOf, host: NodeId): Step => {
  const ours = counterpartOf(state, theirs)
  if (ours === undefined) return [state, []]
  if (!Digest.equals(ours, theirs)) return onDifference(state, ours, theirs, host, true)
  return [onListCompared(state), [{ _tag: "DigestEqual", peer: host, upToMs: ours.up_to, via: "list" }]]
}

/** `gossip` of kind `compare`: an equal digest makes this node back off; a different one starts a repair. */
export const onCompare = (state: State, theirs: Digest.AsOf, peer: NodeId): Step => {
  const ours = Schedule.repairs(state) ? counterpartOf(state, theirs) : undefined
  if (ours === undefined) return [state, []]
  if (!Digest.equals(ours, theirs)) return onDifference(state, ours, theirs, peer, false)
  if (state.repair.backoff === undefined) return [state, []]
  const backoff = Backoff.increase(state.repair.backoff, state.clock.timeMs, Schedule.comparisonIntervalMs(state))
  return [updateRepair(state, { backoff }), [{ _tag: "DigestEqual", peer, upToMs: ours.up_to, via: "compare" }]]
}

/**
 * The pull that an offer asks for. An offer without `up_to` may be the result of the sender's own pull from this node.
 * So this node makes no offer in return, or the two could invite each other for ever.
 */
export const targetOf = ({ up_to }: typeof GossipOffer.Type, peer: NodeId): PullTarget => ({
  peer,
  upToMs: up_to,
  mayOffer: up_to !== undefined
})

/** `gossip_offer`: pulls from the sender. */
export const onOffer = (state: State, offer: typeof GossipOffer.Type, peer: NodeId): Step => [
  state,
  Schedule.repairs(state) ? [{ _tag: "StartPull", target: targetOf(offer, peer) }] : []
]

/**
 * Schedules a comparison at once, or after the node's jitter, because the members have changed, and perhaps a partition
 * has healed.
 */
export const compareNow = (state: State): State => {
  const baseMs = Schedule.comparisonIntervalMs(state)
  return updateRepair(state, {
    backoff: Backoff.startWithin(state.clock.timeMs, baseMs, state.controls.jitter * baseMs)
  })
}

/** When the next comparison is due, in ms of the meeting clock. `awakeMs` is when the node woke, by that clock. */
export const dueMs = (state: State, awakeMs: number): number =>
  Schedule.repairs(state) ? (state.repair.backoff?.dueMs ?? awakeMs + Schedule.comparisonIntervalMs(state)) : Infinity

/** Whether it is time to send this node's digest. */
export const isDue = (state: State): boolean =>
  Schedule.repairs(state) && (state.repair.backoff?.dueMs ?? -Infinity) <= state.clock.timeMs

/** Sends this node's digest to these peers. `backoff` has the time of the next comparison. */
export const sendDigest = (state: State, peers: ReadonlyArray<NodeId>, backoff: Backoff.Backoff): Step => {
  const confirmed = settledDigest(state, state.clock.timeMs)
  const outputs =
    confirmed === undefined ? [] : peers.map((peer) => send(peer, { type: "gossip", kind: "compare", confirmed }))
  return [updateRepair(state, { backoff, host: undefined }), outputs]
}

/** Sends this node's digest to a random peer, if a comparison is due. */
export const onTick = (state: State, env: Env): Step => {
  if (!isDue(state)) return [state, []]
  const { clock, repair } = state
  const baseMs = Schedule.comparisonIntervalMs(state)
  const backoff =
    repair.backoff === undefined
      ? Backoff.start(clock.timeMs, baseMs)
      : Backoff.onSent(repair.backoff, clock.timeMs, baseMs)
  const [peers, selection] = state.selection.take(1, undefined, env)
  return sendDigest(update(state, { selection }), peers, backoff)
}
