/**
 * Decides whether a node that shuts down without a disk may be taking the last complete copy of the data with it.
 *
 * Suppose that a *joiner*, a peer in its initial sync, is still copying the data. The leaving node cannot rely on
 * another peer just because that peer's last heartbeat said that it was ready: it may have got the same SIGTERM, or
 * have crashed since. The only proof of a complete copy that stays is the acknowledgement of this node's offer to pull
 * (see Delivery.ts). A peer that is leaving without a disk sends no acknowledgements.
 */
import type { NodeId } from "../protocol/Message.ts"
import type { Env } from "../runtime/parts/Component.ts"
import type { State } from "./State.ts"
import { peersOf } from "../gossip/primitives/Outbound.ts"
import * as Outbound from "./Outbound.ts"

/** Whether this node has a complete copy of the data, and knows of a joiner that has not. */
export const isNeededByJoiner = ({ gossip: { store }, initialSync, link }: State): boolean =>
  initialSync.isDone && (link?.joiners?.length ?? 0) > 0 && store.digest.count > 0 && store.size > 0

/** Whether this node is leaving without a disk, and no peer has acknowledged its offer. */
const hasOpenOffer = ({ delivery: { drain, unacknowledged } }: State): boolean =>
  drain?.isDurable === false && unacknowledged.overflow.offer !== undefined

/** Whether this node must hand its data over before it leaves. Until it has, all its items count as undelivered. */
export const mustHandOver = (state: State): boolean => hasOpenOffer(state) && isNeededByJoiner(state)

/** Whether all items of a leaving node count as undelivered, because no peer is known to have a complete copy. */
export const mayHoldOnlyCopy = (state: State): boolean =>
  mustHandOver(state) || (hasOpenOffer(state) && state.delivery.drain?.isOnlyCopy === true)

/**
 * The peers that get the next offer of a handover: one joiner, and one other peer, preferably a ready one. So neither a
 * joiner that hangs nor many peers that are leaving can use up all offers.
 */
export const chooseReceivers = (state: State, env: Env): ReadonlyArray<NodeId> => {
  const peers = peersOf(env)
  const joiners = peers.filter((peer) => state.link?.joiners?.includes(peer))
  const others = peers.filter((peer) => !joiners.includes(peer))
  const ready = Outbound.prefer(others, (peer) => state.link?.peers?.get(peer)?.current === true)
  return [ready, joiners].flatMap((candidates) => Outbound.choosePeer(state, candidates, env) ?? [])
}

/**
 * For a node that has ended without a disk: whether it knows of no peer that stays and has its data. A node that has
 * ended without a drain has asked no peer, so it knows of none.
 */
export const isDropped = (state: State, peerCount: number): boolean => {
  const { delivery, link } = state
  if (delivery.drain === undefined) return true
  const isCutOff = link?.isConnected !== true || peerCount === 0
  return !delivery.drain.isDurable && (isCutOff || (hasOpenOffer(state) && link?.hasReadyPeer !== true))
}
