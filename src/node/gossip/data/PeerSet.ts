/**
 * Collects distinct peers during one choice of peers. Most choices have two or three peers, but a flood has thousands.
 */
import type { NodeId } from "../../protocol/Message.ts"

/** A mutable set of a fixed capacity. */
export interface PeerSet {
  /** The peers in the order of their insertion. It has holes until the set is full. */
  readonly list: Array<NodeId>
  readonly index: Set<NodeId> | undefined
  size: number
}

/** Up to this many peers, scanning the list is faster than building an index. */
export const maxScanned = 32

/** An empty set. */
export const make = (capacity: number): PeerSet => ({
  // oxlint-disable-next-line unicorn/no-new-array -- the first `push` would allocate room for 17 peers
  list: new Array(capacity),
  index: capacity > maxScanned ? new Set() : undefined,
  size: 0
})

/** Whether the set has this peer. */
export const has = ({ index, list, size }: PeerSet, peer: NodeId): boolean => {
  if (index !== undefined) return index.has(peer)
  for (let at = 0; at < size; at++) {
    if (list[at] === peer) return true
  }
  return false
}

/** Adds a peer that the set does not have. */
export const add = (set: PeerSet, peer: NodeId): void => {
  set.index?.add(peer)
  set.list[set.size++] = peer
}
