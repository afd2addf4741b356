/**
 * Tracks *volatile copies*: writes that this node shares only with a peer that has no disk. Such a copy ends with that
 * peer's process, and is then *released*: its write counts as unacknowledged again (see Delivery.ts).
 *
 * If the cluster may have a disk, its users expect every write to reach that disk. A write is *unsaved* until then. So
 * a node in memory asks a peer with a disk for its acknowledgements if it can. Otherwise it tells the peer that it asks
 * how many of the writes are unsaved, and both nodes count them. Whichever node leaves last then reports the loss.
 */
import * as HashMap from "effect/HashMap"
import * as Option from "effect/Option"
import type { NodeId } from "../protocol/Message.ts"
import type { Env } from "../runtime/parts/Component.ts"
import type { Link } from "../runtime/cluster/Link.ts"
import * as Unacknowledged from "./Unacknowledged.ts"
import { type State, updateDelivery } from "./State.ts"

const countAt = ({ delivery }: State, holder: NodeId): number =>
  Option.getOrElse(HashMap.get(delivery.volatileCopies, holder), () => 0)

const setCount = (state: State, holder: NodeId, count: number): State =>
  updateDelivery(state, { volatileCopies: HashMap.set(state.delivery.volatileCopies, holder, count) })

/** Records that a peer without a disk has acknowledged so many writes. */
export const add = (state: State, holder: NodeId, count: number): State =>
  setCount(state, holder, countAt(state, holder) + count)

/** Counts the writes that these peers hold as unacknowledged again. Default: all peers. */
export const release = (
  state: State,
  nowMs: number,
  holders = [...HashMap.keys(state.delivery.volatileCopies)]
): State => {
  const { unacknowledged, volatileCopies } = state.delivery
  const sum = holders.reduce((total, holder) => total + countAt(state, holder), 0)
  if (sum === 0) return state
  // Several peers may have reported the same unsaved write, so the sum can exceed the number of all writes.
  const count = Math.min(sum, state.gossip.store.digest.count)
  return updateDelivery(state, {
    unacknowledged: Unacknowledged.addToOverflow(unacknowledged, { count, oldestMs: nowMs }),
    volatileCopies: HashMap.removeMany(volatileCopies, holders)
  })
}

/** Whether this node has no disk, but another node of its cluster may have one. */
export const reliesOnDisk = ({ link, options }: State): boolean =>
  !options.isDurable && link?.clusterMayHaveDisk === true

/** Whether a peer is ready, and has not said that it lacks a disk. */
export const isReadyAndMayHaveDisk = ({ link }: State, peer: NodeId): boolean => {
  const { current, isDurable } = link?.peers?.get(peer) ?? {}
  return current === true && isDurable !== false
}

/** The field of a request for an acknowledgement that says how many unsaved writes the peer will then share. */
export const unsavedField = (state: State, peer: NodeId): { readonly unsaved?: number } => {
  if (!reliesOnDisk(state) || state.link?.peers?.get(peer)?.isDurable === true) return {}
  const unsaved = countAt(state, peer) + Unacknowledged.size(state.delivery.unacknowledged)
  return unsaved === 0 ? {} : { unsaved }
}

/** Takes the field `unsaved` of a peer's request. It is a total, so a repeated request adds nothing. */
export const onUnsaved = (state: State, peer: NodeId, unsaved = 0): State =>
  state.options.isDurable || unsaved <= countAt(state, peer) ? state : setCount(state, peer, unsaved)

/**
 * Releases all copies if this node is about to leave unsaved writes behind. Their holders may have got the same
 * SIGTERM, so only a new acknowledgement shows that a copy stays.
 */
export const onShutdown = (state: State, nowMs: number): State => (reliesOnDisk(state) ? release(state, nowMs) : state)

/**
 * Handles a peer without a disk that is shutting down. If it is this node's only peer, and other peers were declared
 * dead, it has no third node to hand its copies to.
 */
export const onPeerLeaving = (state: State, peer: NodeId, env: Env): State =>
  state.link?.hasLostPeers === true && env.nodes.length <= 2 ? release(state, env.now, [peer]) : state

/**
 * Releases the copies of the peers that have left or restarted. If a peer with a disk is ready, it releases all copies,
 * so that this peer is asked to acknowledge their writes.
 */
export const onMembers = (state: State, link: Link, previousLink: Link | undefined, env: Env): State => {
  const { drain, volatileCopies } = state.delivery
  const canSave =
    reliesOnDisk(state) && link.isConnected && env.nodes.some((peer) => isReadyAndMayHaveDisk(state, peer))
  if (canSave && drain === undefined) return release(state, env.now)
  // If this node is shutting down too, and no peer was declared dead, the whole cluster is presumably being stopped on
  // purpose. Its nodes are then meant to drop their copies. `onShutdown` has already released the unsaved writes.
  if (drain !== undefined && !link.hasLostPeers) return state
  const hasEnded = (peer: NodeId): boolean =>
    !env.nodes.includes(peer) ||
    link.peers?.get(peer)?.process !== (previousLink?.peers?.get(peer) ?? link.peers?.get(peer))?.process
  return release(state, env.now, [...HashMap.keys(volatileCopies)].filter(hasEnded))
}
