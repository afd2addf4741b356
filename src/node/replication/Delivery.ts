/**
 * Delivery: a node with a link (as on NATS) tracks which of its clients' writes no other node has yet.
 *
 * The first message that carries a write asks one receiver for an acknowledgement. If none comes, the write is
 * retransmitted with exponential backoff. Before a graceful shutdown the node *drains*: it waits until a peer has
 * everything.
 *
 * Under Maelstrom there is no link, and nodes send no acknowledgements, because Maelstrom counts every message as a
 * cost.
 */
import * as HashMap from "effect/HashMap"
import type { Link } from "../runtime/cluster/Link.ts"
import type { Output } from "../runtime/contract/Output.ts"
import type { Env } from "../runtime/parts/Component.ts"
import type { NodeId } from "../protocol/Message.ts"
import * as Batches from "../gossip/data/Batches.ts"
import * as Digest from "../gossip/data/Digest.ts"
import * as Packed from "../gossip/data/Packed.ts"
import * as Pages from "../gossip/data/Pages.ts"
import type { Item } from "../gossip/data/Replica.ts"
import * as Unacknowledged from "./Unacknowledged.ts"
import { boundsOf } from "../gossip/State.ts"
import { type Batch, type GossipAck, type GossipOffer, send, type Sent } from "./Messages.ts"
import * as Publish from "./Publish.ts"
import { andThen, publishAddress, type State, type Step, updateControls, updateDelivery } from "./State.ts"
import * as LastCopy from "./LastCopy.ts"
import { peersOf } from "../gossip/primitives/Outbound.ts"
import * as Outbound from "./Outbound.ts"
import * as VolatileCopies from "./VolatileCopies.ts"

/** The timeout of the first retransmission. */
const initialTimeoutMs = 1000
/** The retransmission timeout doubles at most this many times. */
const maxBackoffExponent = 3

/** A draining node retransmits at this interval, each time to a random peer. */
const drainRetryMs = 250
/** A drain gives up after this long without progress, if leaving would lose writes. */
const drainTimeoutMs = 3000
/** A drain gives up after this long if leaving would lose nothing. */
const losslessDrainTimeoutMs = 400

/** How long a write may wait for its acknowledgement. Unless it is published, it may first wait for a meeting. */
const ackTimeoutMs = (state: State): number =>
  initialTimeoutMs + (publishAddress(state) === undefined ? state.gossip.settings.meeting_ms : 0)

/** Whether the node is connected and certain that it has no peers. */
export const isAlone = ({ link }: State, { nodes }: Env): boolean =>
  link !== undefined && link.isConnected && link.isDiscovered && !link.hasLostPeers && nodes.length === 1

/** Tracks new writes of this node's clients. */
export const track = (state: State, items: ReadonlyArray<Item>, env: Env): State => {
  if (state.link === undefined) return state
  const { retryMs = env.now + ackTimeoutMs(state), unacknowledged } = state.delivery
  return updateDelivery(state, { unacknowledged: Unacknowledged.add(unacknowledged, items, env.now), retryMs })
}

/**
 * Counts all items that the node has replayed from its journal as unacknowledged, in the overflow (see
 * Unacknowledged.ts). The journal does not record acknowledgements, so any of these items may exist only on this node.
 * Called when the node first gets its link.
 *
 * A node that had a peer before its restart reports these items even while it is alone, unless it is now standalone.
 */
export const trackReplayed = (before: State, env: Env): State => {
  const state = updateDelivery(before, { hasHadPeers: env.hasHadPeer === true && env.link?.isStandalone !== true })
  const { count } = state.gossip.store.digest
  if (count === 0) return state
  const overflow = Unacknowledged.addToOverflow(state.delivery.unacknowledged, { count, oldestMs: env.now })
  const [replayOfferId, unacknowledged] = Unacknowledged.offer(overflow, env.now)
  return updateDelivery(state, { replayOfferId, unacknowledged })
}

/**
 * Whether this node may acknowledge writes. It may not if it is out of memory, or is shutting down without a
 * disk, because it might not keep the values.
 */
export const mayAcknowledge = ({ delivery: { drain }, gossip }: State): boolean =>
  !gossip.isFull && (drain === undefined || drain.isDurable)

/** An acknowledgement, which says whether this node's copy outlives its process. */
export const sendAck = ({ options }: State, peer: NodeId, id: number): Output<Sent> =>
  send(peer, options.isDurable ? { type: "gossip_ack", id, durable: true } : { type: "gossip_ack", id })

/**
 * Acknowledges a message whose values were stored, if the message asks this node to. If the node has a journal, the
 * acknowledgement leaves only after the fsync of the values.
 */
export const acknowledge = (state: State, { ack }: Batch, sender: NodeId, env: Env): Step =>
  ack?.by === env.self && mayAcknowledge(state)
    ? [VolatileCopies.onUnsaved(state, sender, ack.unsaved), [sendAck(state, sender, ack.id)]]
    : [state, []]

/** Records an offer's count of unsaved writes, and releases the copies of a sender that is leaving. */
export const onOffer = (
  before: State,
  { leaving, unsaved }: typeof GossipOffer.Type,
  peer: NodeId,
  env: Env
): State => {
  const state = mayAcknowledge(before) ? VolatileCopies.onUnsaved(before, peer, unsaved) : before
  return leaving === true ? VolatileCopies.onPeerLeaving(state, peer, env) : state
}

/**
 * A leaving node with a disk acknowledges all that it has, by its digest. It may have stored writes for which it was
 * not asked, and their holders would otherwise report them as lost. No request has the id 0.
 */
export const acknowledgeAll = (state: State, env: Env): Step => {
  const { gossip, link, options } = state
  if (!options.isDurable || link?.all === undefined || env.nodes.length === 1) return [state, []]
  return [state, [send(link.all, { type: "gossip_ack", id: 0, durable: true, digest: gossip.store.digest })]]
}

/**
 * Sends the digest of a leaving disk after each chunk of input that ends with new items. Peers that are leaving too
 * then keep waiting for its last digest, even if they have asked it for no acknowledgement.
 */
export const reportProgress = (before: State, after: State, env: Env): Step =>
  env.more === true || Digest.equals(after.gossip.store.digest, before.gossip.store.digest)
    ? [after, []]
    : acknowledgeAll(after, env)

/**
 * Records that a peer is receiving this node's data. A node that drains without a disk extends its deadline for as long
 * as that goes on.
 */
export const onProgress = (state: State, env: Env): State => {
  const { drain } = state.delivery
  if (drain?.deadlineMs === undefined || drain.isDurable) return state
  return updateDelivery(state, { drain: { ...drain, deadlineMs: env.now + drainTimeoutMs } })
}

const endDrain = (state: State): State => {
  const { drain } = state.delivery
  return drain === undefined
    ? state
    : updateDelivery(state, { drain: { ...drain, deadlineMs: undefined }, retryMs: undefined })
}

/**
 * Whether the node is shutting down without a disk, and has never had a peer, although it is meant to have some. Its
 * cluster may only be down, and would then never get its writes.
 */
const leavesWithoutFirstPeer = ({ delivery: { drain, hasHadPeers }, link }: State): boolean =>
  drain?.isDurable === false && !hasHadPeers && link?.isStandalone !== true

/**
 * How many unacknowledged writes would be lost with this node. If a node has never had a peer, and all that it wrote
 * has been removed or has expired, it has nothing that another node could miss.
 */
const unacknowledgedCount = ({ delivery, gossip: { store } }: State): number => {
  if (store.size === 0 && !delivery.hasHadPeers && !delivery.hasRemovedUnknown) return 0
  // The overflow counts a write again for each peer that has reported it, so it can exceed all that the node has. The
  // items alone are no limit, because many overwrites or removals may have merged into one item.
  const maxCount = Math.max(store.digest.count, delivery.unacknowledged.written)
  return Math.min(Unacknowledged.size(delivery.unacknowledged), maxCount)
}

/**
 * Whether a draining node is alone, and need not wait for a peer. The last node of a cluster in memory is meant to drop
 * its writes. But a node that has never had a peer, or whose cluster may have a disk, waits as in any handover.
 */
const mayLeaveAlone = (state: State, env: Env): boolean => {
  const { drain } = state.delivery
  if (drain === undefined || !isAlone(state, env) || LastCopy.mustHandOver(state)) return false
  const expectsPeer = leavesWithoutFirstPeer(state) || (!drain.isDurable && VolatileCopies.reliesOnDisk(state))
  return !expectsPeer || unacknowledgedCount(state) === 0
}

const leaveAlone = (state: State): State => endDrain(updateDelivery(state, { unacknowledged: Unacknowledged.none }))

const isSettled = (unacknowledged: Unacknowledged.Unacknowledged): boolean =>
  Unacknowledged.size(unacknowledged) === 0 && unacknowledged.overflow.offer === undefined

/**
 * Records that a peer has acknowledged some writes. `unacknowledged` has the writes that remain. `holder` is the peer's
 * name if the peer has the writes only in memory, and undefined if it has them on a disk.
 */
const settle = (
  before: State,
  unacknowledged: Unacknowledged.Unacknowledged,
  holder: NodeId | undefined,
  env: Env
): State => {
  const { retries, retryMs } = before.delivery
  // An acknowledgement may be handled after its sender has left. Without a disk, the sender's copy is gone by then.
  const hasLeft = holder !== undefined && !env.nodes.includes(holder)
  if (hasLeft || unacknowledged === before.delivery.unacknowledged) return before
  const count = Unacknowledged.size(before.delivery.unacknowledged) - Unacknowledged.size(unacknowledged)
  const state = holder === undefined ? before : VolatileCopies.add(before, holder, count)
  if (isSettled(unacknowledged)) {
    return endDrain(updateDelivery(state, { unacknowledged, retries: 0, retryMs: undefined }))
  }
  // Once a retransmission has been acknowledged, the next batch of overdue writes follows at once.
  return onProgress(
    updateDelivery(state, { unacknowledged, retries: 0, retryMs: retries > 0 ? env.now : retryMs }),
    env
  )
}

/**
 * Whether an acknowledgement shows that a peer is working through writes that this node would lose, even if it clears
 * none. It may answer a request that the node has forgotten in an overflow, or be the digest of a leaving disk. Only
 * requests from before the drain count, so that the drain's own retransmissions cannot prolong it for ever.
 */
const showsProgress = (state: State, id: number): boolean =>
  id <= (state.delivery.drain?.lastRequestId ?? -Infinity) && undeliveredCount(state) > 0

/**
 * `gossip_ack`: the writes of that request or offer are delivered. If a disk sends a digest that equals this node's,
 * all writes are, and a drain goes on only for a joiner.
 */
export const onAck = (
  before: State,
  { digest, durable, id }: Omit<typeof GossipAck.Type, "type">,
  peer: NodeId,
  env: Env
): State => {
  const state = showsProgress(before, id) ? onProgress(before, env) : before
  const { unacknowledged } = state.delivery
  if (durable !== true) return settle(state, Unacknowledged.acknowledge(unacknowledged, id), peer, env)
  return digest !== undefined && Digest.equals(digest, state.gossip.store.digest)
    ? settle(
        updateDelivery(state, { volatileCopies: HashMap.empty() }),
        Unacknowledged.clear(unacknowledged, LastCopy.mustHandOver(state)),
        undefined,
        env
      )
    : settle(state, Unacknowledged.acknowledge(unacknowledged, id), undefined, env)
}

/**
 * A peer's digest equals this node's. Every digest of this node covers the items that it replayed from its journal, so
 * the peer has those items, and they count as acknowledged.
 */
export const onEqualDigest = (state: State, peer: NodeId, env: Env): State => {
  const { replayOfferId } = state.delivery
  return replayOfferId === undefined ? state : onAck(state, { id: replayOfferId }, peer, env)
}

/** The first of these items, as many as fit into the size limit of a page (pull response). */
const firstPage = (state: State, items: ReadonlyArray<Item>): ReadonlyArray<Item> => {
  const bounds = Pages.boundsOf(boundsOf(state.gossip))
  const page: Array<Item> = []
  let bytes = 0
  for (const item of items) {
    if (bytes > Batches.roomBytes(bounds) || page.length === bounds.message_values) break
    // An item that exceeds the transport's current size limit must not block the others.
    bytes += Math.min(Packed.heapBytes(item.packed), Batches.roomBytes(bounds) / 8)
    page.push(item)
  }
  return page
}

const resend = (state: State, items: ReadonlyArray<Item>, peer: NodeId, env: Env): Step => {
  if (items.length === 0) return [state, []]
  const all = publishAddress(state)
  return all === undefined
    ? Outbound.sendItems(state, peer, items, env, (values) => ({ type: "gossip", kind: "forward", values }))
    : Publish.send(state, all, items, env)
}

const offer = (state: State, peer: NodeId, env: Env): Step => {
  const [ack, unacknowledged] = Unacknowledged.offer(state.delivery.unacknowledged, env.now)
  const leaving = state.delivery.drain?.isDurable === false ? { leaving: true } : {}
  const receivers = LastCopy.mustHandOver(state) ? LastCopy.chooseReceivers(state, env) : [peer]
  const outputs = receivers.map((to) =>
    send(to, { type: "gossip_offer", ack, ...leaving, ...VolatileCopies.unsavedField(state, to) })
  )
  return [updateDelivery(state, { unacknowledged }), outputs]
}

/**
 * Whether to put off the offer of the replayed items until this node's own pull has ended. Until then the two nodes
 * differ mostly by items that this node lacks. A peer that pulled now would search all differing buckets, and find
 * little that is new to it.
 */
const defersOffer = ({ delivery: { drain, replayOfferId, unacknowledged }, gossip }: State): boolean =>
  drain === undefined &&
  gossip.pull !== undefined &&
  replayOfferId !== undefined &&
  replayOfferId === unacknowledged.overflow.offer?.id

/** Retransmits one batch of the overdue writes. If there is an overflow, it also invites a peer to pull. */
const retransmit = (before: State, env: Env): Step => {
  const { drain, retries, unacknowledged } = before.delivery
  const retrying = updateDelivery(before, { retries: retries + 1 })
  const peer = before.link?.isConnected ? Outbound.chooseAcknowledger(retrying, peersOf(env), env) : undefined
  if (peer === undefined) {
    // There is no peer to send to. The next node to join pulls everything anyway, and a change of members starts the
    // timer again.
    const rest = isAlone(before, env) ? Unacknowledged.untrack(unacknowledged) : unacknowledged
    return [updateDelivery(before, { unacknowledged: rest, retryMs: undefined }), []]
  }
  const overdue = Unacknowledged.writtenUntil(
    unacknowledged,
    env.now - (drain === undefined ? ackTimeoutMs(before) : 0)
  )
  const hasOverflow =
    !defersOffer(before) && (unacknowledged.overflow.count > 0 || unacknowledged.overflow.offer !== undefined)
  const backoffMs = initialTimeoutMs * 2 ** Math.min(retries, maxBackoffExponent)
  const state = updateDelivery(before, {
    retries: overdue.length > 0 || hasOverflow ? retries + 1 : 0,
    retryMs: env.now + (drain === undefined ? backoffMs : drainRetryMs)
  })
  return andThen(resend(state, firstPage(state, overdue), peer, env), (next) =>
    hasOverflow ? offer(next, peer, env) : [next, []]
  )
}

/** When the next tick is due, in ms of `Env.now`. */
export const dueMs = ({ delivery: { drain, retryMs = Infinity } }: State): number =>
  Math.min(retryMs, drain?.deadlineMs ?? Infinity)

/** Ends a drain whose deadline has passed, or else retransmits if that is due. */
export const onTick = (state: State, env: Env): Step => {
  const { drain, retryMs = Infinity } = state.delivery
  if ((drain?.deadlineMs ?? Infinity) <= env.now) return [endDrain(state), []]
  return retryMs <= env.now ? retransmit(state, env) : [state, []]
}

/** The members or the link have changed. */
export const onMembers = (before: State, previousLink: Link | undefined, env: Env): State =>
  before.link === undefined
    ? before
    : rescheduleRetry(VolatileCopies.onMembers(before, before.link, previousLink, env), env)

const rescheduleRetry = (before: State, env: Env): State => {
  const { expectsPeersSinceMs = env.now, unacknowledged } = before.delivery
  const hasHadPeers = before.delivery.hasHadPeers || env.nodes.length > 1
  const alone = isAlone(before, env)
  const state = updateDelivery(before, {
    hasHadPeers,
    expectsPeersSinceMs: alone && !hasHadPeers ? undefined : expectsPeersSinceMs,
    retries: 0,
    retryMs: isSettled(unacknowledged) ? undefined : env.now
  })
  return mayLeaveAlone(state, env) ? leaveAlone(state) : state
}

/** Whether this node has caught up and none of its peers has, so that it may have the only complete copy. */
const holdsOnlyCopy = ({ catchUp, link }: State): boolean => catchUp === undefined && link?.hasReadyPeer === false

/**
 * Begins a graceful shutdown.
 *
 * A node without a disk also invites a peer to pull its whole replica, because the peers that acknowledged its writes
 * may have left since. If all remaining peers are still catching up, every item of this node counts as undelivered
 * until that pull is acknowledged.
 *
 * The same holds while any peer is in its initial sync (see LastCopy.ts). That is not decided here once and for all,
 * because such peers may come and go during the drain.
 */
export const beginDrain = (before: State, isDurable: boolean, env: Env): Step => {
  const { gossip, link } = before
  const hasPeers = link?.isConnected === true && peersOf(env).length > 0
  const canHandOff = !isDurable && hasPeers && gossip.store.digest.count > 0
  const handsOff = canHandOff || (!isDurable && LastCopy.isNeededByJoiner(before))
  const released = VolatileCopies.onShutdown(before, env.now)
  const pending = released.delivery.unacknowledged
  const unacknowledged = handsOff ? Unacknowledged.offer(pending, env.now)[1] : pending
  const isOnlyCopy = canHandOff && holdsOnlyCopy(before)
  const drain = { isDurable, isOnlyCopy, lastRequestId: pending.lastId, deadlineMs: undefined }
  const state = updateDelivery(released, { drain, unacknowledged })
  if (mayLeaveAlone(state, env)) return [leaveAlone(state), []]
  return isSettled(unacknowledged) ? [endDrain(state), []] : retransmit(resetDeadline(state, env), env)
}

/** Sets the deadline of a drain, which depends on whether leaving would lose writes. */
const resetDeadline = (state: State, env: Env): State => {
  const { drain } = state.delivery
  if (drain === undefined) return state
  const timeoutMs = !drain.isDurable && undeliveredCount(state) > 0 ? drainTimeoutMs : losslessDrainTimeoutMs
  return updateDelivery(state, { drain: { ...drain, deadlineMs: env.now + timeoutMs } })
}

/**
 * Takes a new link into the state. During a drain, the first joiner may have appeared, or the last joiner may have left
 * or finished its initial sync. The node then decides again how long it waits.
 */
export const onLink = (before: State, link: Link, env: Env): State => {
  const state = updateControls(before, { link })
  if (LastCopy.mustHandOver(state) === LastCopy.mustHandOver(before)) return state
  return updateDelivery(resetDeadline(state, env), { retryMs: env.now })
}

const undeliveredCount = (state: State): number =>
  Math.max(unacknowledgedCount(state), LastCopy.mayHoldOnlyCopy(state) ? state.gossip.store.size : 0)

/** How many writes wait for a peer's acknowledgement. While a node that has always been alone runs, this is 0. */
export const pendingCount = (state: State): number =>
  state.delivery.expectsPeersSinceMs === undefined && !leavesWithoutFirstPeer(state) ? 0 : undeliveredCount(state)

/**
 * For a node without a disk that has ended without a drain: how many writes may be lost. These are the writes that a
 * drain without a connection would have left undelivered. After a drain it is 0, because Shutdown.ts has logged them.
 */
export const undrainedCount = (state: State): number => {
  if (state.delivery.drain !== undefined) return 0
  return Math.max(
    unacknowledgedCount(VolatileCopies.onShutdown(state, 0)),
    LastCopy.isNeededByJoiner(state) ? state.gossip.store.size : 0
  )
}

/** Since when the oldest unacknowledged write has waited, in ms of `Env.now`; infinite if there is none. */
export const pendingSinceMs = ({ delivery }: State): number =>
  Math.max(delivery.expectsPeersSinceMs ?? Infinity, Unacknowledged.oldestMs(delivery.unacknowledged))
