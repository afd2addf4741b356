/**
 * Peer sampling without replacement and without state, for a node with very many peers.
 */
import type * as Random from "effect/Random"
import type { NodeId } from "../../protocol/Message.ts"
import { randomIndex } from "../../runtime/environment/RandomIndex.ts"
import * as PeerSet from "./PeerSet.ts"
import * as Ring from "./Ring.ts"

/**
 * Chooses peers among `nodes` as `Ring.take` does, but by rejection sampling, in time that grows only with `count`. It
 * falls back to a ring if too many draws fail, because nearly all peers are wanted, or `random` is a constant stub.
 */
export const take = (
  nodes: ReadonlyArray<NodeId>,
  self: NodeId,
  count: number,
  except: NodeId | undefined,
  random: Random.Random
): ReadonlyArray<NodeId> => {
  if (!(count > 0)) return []
  const wanted = Math.min(Math.ceil(count), nodes.length)
  const taken = PeerSet.make(wanted)
  for (let draws = 2 * wanted; draws > 0; draws--) {
    const peer = nodes[randomIndex(random, nodes.length)] ?? ""
    if (peer !== self && peer !== except && PeerSet.add(taken, peer) && taken.size === wanted) return taken.list
  }
  return Ring.take(Ring.make(nodes, self), count, except, random)[0]
}
