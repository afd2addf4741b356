/**
 * Repair by IBLT (invertible Bloom lookup table; see Reconciliation.ts). It takes fewer round trips than
 * a pull, so nodes use it for small differences.
 *
 * When a partition heals, one host's list shows the same difference to many nodes at once. Nodes with equal digests
 * form a *group*, and the host reconciles only with the first of them. It sends the rest of the group the same values
 * as the first. It sends the values that it gets from the first to all nodes outside the group, as a list.
 */
import type { Env } from "../../runtime/parts/Component.ts"
import type { Output } from "../../runtime/contract/Output.ts"
import type { NodeId } from "../../protocol/Message.ts"
import type { Value } from "../../protocol/Value.ts"
import * as Backoff from "../data/Backoff.ts"
import * as Batches from "../data/Batches.ts"
import * as Digest from "../data/Digest.ts"
import { unpack } from "../data/Packed.ts"
import * as Reconciliation from "../data/Reconciliation.ts"
import type { Item } from "../data/Replica.ts"
import * as Wait from "../data/Wait.ts"
import { type GossipRepair, type GossipSketch, send, type Sent } from "../Messages.ts"
import { boundsOf, countSent, type Group, inFlight, type State, updateRepair } from "../State.ts"
import { andThen, type Step } from "../Step.ts"
import * as Forwarding from "./Forwarding.ts"
import * as Ingest from "../primitives/Ingest.ts"
import * as Outbound from "../primitives/Outbound.ts"
import * as Pull from "./Pull.ts"
import * as Schedule from "../primitives/Schedule.ts"

/**
 * A repair sends at most this many values to a peer, and leaves the rest to the next comparison. If a set is larger
 * than this, the nodes switch to a pull instead of sending all the set's hashes.
 */
const maxValuesPerStep = 10_000

/** The largest IBLT decodes a difference of about this size. */
const maxDecodable = 1000

/** A peer's answer is expected within this multiple of a host's wait. */
const waitsPerAnswer = 2.5

const answerTimeoutMs = ({ meetings }: State): number =>
  waitsPerAnswer * Math.min(meetings.waitMs ?? Wait.initialWaitMs, Wait.initialWaitMs)

const sideOf = (state: State): Reconciliation.Side => ({
  replica: state.store,
  excluded: new Set(inFlight(state).map(({ hash }) => hash))
})

/** A step adds at most this many hashes to the replica's IBLT. That takes some tens of ms. */
const maxHashesPerStep = 250_000

/**
 * Brings the replica's IBLT up to date, and continues with `next`. If more hashes are missing from the IBLT than one
 * step may add, it adds only that many and skips this comparison, as if the message had been lost. The next comparison
 * goes on from there.
 */
const withIblt = (state: State, next: (state: State) => Step): Step => {
  const { repair, store } = state
  if (store.size <= maxHashesPerStep) return next(state)
  const prepared = Math.min(store.size, repair.prepared + maxHashesPerStep)
  store.prepareIblt?.(prepared)
  const after = updateRepair(state, { prepared })
  return prepared === store.size ? next(after) : [Ingest.resetBackoff(after), []]
}

const sendSummary = (peer: NodeId, summary: Reconciliation.Summary, confirmed?: Digest.AsOf): Output<Sent> =>
  send(peer, { type: "gossip_sketch", ...summary, confirmed })

/**
 * Begins a reconciliation by sending a peer the first summary. `ours` is this node's digest, and is given only if the
 * cause is a different digest in a host's list.
 */
export const begin = (state: State, peer: NodeId, minDifference: number, ours?: Digest.AsOf): Step =>
  withIblt(state, (before) => {
    const summary = Reconciliation.begin(sideOf(before), minDifference, boundsOf(before).message_bytes)
    const after = updateRepair(before, {
      backoff: Backoff.start(before.clock.timeMs, Schedule.comparisonIntervalMs(before)),
      busyUntilMs: before.clock.timeMs + answerTimeoutMs(before),
      host: ours === undefined ? undefined : peer
    })
    return [after, [sendSummary(peer, summary, ours)]]
  })

const sendRepair = (peer: NodeId, messages: ReadonlyArray<Value>, want: ReadonlyArray<number>): Output<Sent> =>
  send(peer, { type: "gossip_repair", messages, want })

/**
 * Sends a peer the values with these `hashes`, and asks it for the values with the hashes in `want`. The request shares
 * the last message with values if it fits there.
 */
const repairPeer = (state: State, peer: NodeId, hashes: ReadonlyArray<number>, want: ReadonlyArray<number>): Step => {
  const bounds = boundsOf(state)
  const values = state.store.select(hashes.slice(0, maxValuesPerStep)).map(unpack)
  const batches = values.length === 0 ? [] : Batches.chunk(values, bounds)
  const wants = want.length === 0 ? [] : Batches.chunk(want, { ...bounds, message_values: Infinity })
  const shared = Batches.fitTogether(batches.at(-1), wants[0], bounds) ? wants[0] : undefined
  const outputs = [
    ...batches.map((batch, index) => sendRepair(peer, batch, index === batches.length - 1 ? (shared ?? []) : [])),
    ...wants.slice(shared === undefined ? 0 : 1).map((batch) => sendRepair(peer, [], batch))
  ]
  return [countSent(state, batches.length), outputs]
}

const liveGroups = (state: State): ReadonlyArray<Group> =>
  state.repair.groups.filter(({ expiresMs }) => state.clock.timeMs < expiresMs)

/** The group whose first peer is `peer`, if there is one. */
const groupOf = (state: State, peer: NodeId): Group | undefined => liveGroups(state).find(({ first }) => first === peer)

const putGroup = (state: State, group: Omit<Group, "expiresMs">): State =>
  updateRepair(state, {
    groups: [
      ...liveGroups(state).filter(({ first }) => first !== group.first),
      { ...group, expiresMs: state.clock.timeMs + answerTimeoutMs(state) }
    ]
  })

/** Sends a peer the values that it lacks. If the peer is the first of a group, the rest of the group gets them too. */
const repairGroup = (state: State, peer: NodeId, hashes: ReadonlyArray<number>, want: ReadonlyArray<number>): Step => {
  const group = groupOf(state, peer)
  if (group === undefined) return repairPeer(state, peer, hashes, want)
  return group.others.reduce(
    (step, other) => andThen(step, (next) => repairPeer(next, other, hashes, [])),
    repairPeer(putGroup(state, { ...group, sent: [...group.sent, ...hashes] }), peer, hashes, want)
  )
}

/** Whether a summary covers all hashes. */
const isComplete = ({ parts }: Reconciliation.Summary): boolean => parts === 1

/** Switches from IBLTs to a pull. The node with fewer values pulls, so this node either pulls or sends an offer. */
const switchToPull = (state: State, summary: Reconciliation.Summary, peer: NodeId): Step =>
  Reconciliation.hashCount(summary) >= state.store.size
    ? [state, [{ _tag: "StartPull", target: { peer, mayOffer: true } }]]
    : [state, [send(peer, { type: "gossip_offer" })]]

/**
 * `gossip_sketch`: decodes the difference, sends the peer the values that it lacks, and asks for the values that this
 * node lacks. If the difference is too large to decode, it answers with more detailed summaries, or switches to a pull.
 */
export const onSketch = (received: State, summary: typeof GossipSketch.Type, peer: NodeId): Step => {
  if (Pull.isTransferring(received) && isComplete(summary)) return [received, []]
  const side = sideOf(received)
  const ours = Reconciliation.sizeOf(side)
  const theirs = Reconciliation.hashCount(summary)
  const prefersPull = isComplete(summary) && Math.max(ours, theirs) > maxValuesPerStep
  const state = Ingest.resetBackoff(received)
  if (prefersPull && Math.abs(ours - theirs) > maxDecodable) return switchToPull(state, summary, peer)
  const answer = (ready: State): Step => answerSummary(ready, side, summary, prefersPull, peer)
  return summary.kind === "sketch" && isComplete(summary) ? withIblt(state, answer) : answer(state)
}

const answerSummary = (
  before: State,
  side: Reconciliation.Side,
  summary: typeof GossipSketch.Type,
  prefersPull: boolean,
  peer: NodeId
): Step => {
  const { confirmed } = summary
  let state = before
  if (confirmed !== undefined) {
    const group = liveGroups(state).find((other) => Digest.equals(other.confirmed, confirmed))
    if (group !== undefined && group.first !== peer) {
      return repairPeer(putGroup(state, { ...group, others: [...group.others, peer] }), peer, group.sent, [])
    }
    state = putGroup(state, { confirmed, first: peer, others: [], sent: [] })
  }
  const { message_bytes } = boundsOf(state)
  const difference = Reconciliation.difference(side, summary)
  if (difference === undefined) {
    if (prefersPull && !Reconciliation.canGrow(summary, message_bytes)) return switchToPull(state, summary, peer)
    return [state, Reconciliation.refine(side, summary, message_bytes).map((finer) => sendSummary(peer, finer))]
  }
  return repairGroup(state, peer, difference.ours, difference.theirs)
}

/**
 * A peer has sent values that this node had missed. That repair is over, so the next differing digest may start
 * another. More values are likely to be missing, so the next comparison comes soon. That is not needed if the peer is
 * the host whose list started the repair, because all nodes are reconciling with that host.
 */
const onRepaired = (state: State, peer: NodeId): State => {
  if (peer === state.repair.host) return updateRepair(state, { busyUntilMs: -Infinity })
  const backoff = Backoff.startWithin(state.clock.timeMs, Schedule.comparisonIntervalMs(state), answerTimeoutMs(state))
  return updateRepair(state, { backoff, busyUntilMs: -Infinity })
}

/** Sends the values from a group's first peer to all nodes outside the group, as a list. */
const listToOthers = (
  state: State,
  { confirmed, first, others }: Group,
  items: ReadonlyArray<Item>,
  env: Env
): Step => {
  if (items.length === 0) return [state, []]
  const receivers = Outbound.peersOf(env).filter((node) => node !== first && !others.includes(node))
  return Outbound.sendItems(state, receivers, items, (values) => ({
    type: "gossip",
    kind: "list",
    values,
    meeting: confirmed.up_to,
    wait: 0
  }))
}

/**
 * `gossip_repair`: stores the values, and sends the peer the values that it asks for. The first of these cases that
 * applies decides how the new values are passed on:
 * - This node takes no part in meetings. It forwards the values.
 * - The sender is the first peer of a group. This node sends the values to all nodes outside the group, as a list.
 * - The sender is the host whose list started the repair. The other nodes have already been sent the values, so they
 *   are not passed on.
 * - Otherwise this node brings the values to the next meeting.
 */
export const onRepair = (before: State, { messages, want }: typeof GossipRepair.Type, peer: NodeId, env: Env): Step => {
  const sendWanted = (state: State): Step => repairGroup(state, peer, want, [])
  if (!Schedule.meets(before, env))
    return andThen(Forwarding.relay(before, { values: messages }, peer, env), sendWanted)
  const group = groupOf(before, peer)
  const [state, merged, newlyListed = []] =
    group !== undefined || peer === before.repair.host
      ? Ingest.storeListed(before, messages, undefined)
      : Ingest.storeUnlisted(before, messages, -Infinity, env)
  const listed = andThen(sendWanted(messages.length > 0 ? onRepaired(state, peer) : state), (next) =>
    group === undefined ? [next, []] : listToOthers(next, group, newlyListed, env)
  )
  return andThen(listed, (next) => [next, Ingest.countDuplicates(merged)])
}
