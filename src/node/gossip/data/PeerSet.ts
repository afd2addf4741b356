/**
 * Collects distinct peers during one choice of peers.
 */
import type { NodeId } from "../../protocol/Message.ts"

/** Up to this many peers, scanning the list is faster than building a Set. */
const maxScanned = 16

/** A set in the order of insertion. Most choices have two or three peers, but a flood has thousands. */
export class PeerSet {
  readonly list: Array<NodeId> = []
  #index: Set<NodeId> | undefined

  /** Adds a peer, and returns whether it is new. */
  add(peer: NodeId): boolean {
    const { list } = this
    if (list.length < maxScanned) {
      for (let at = 0; at < list.length; at++) if (list[at] === peer) return false
    } else if ((this.#index ??= new Set(list)).add(peer).size === list.length) return false
    list.push(peer)
    return true
  }
}
