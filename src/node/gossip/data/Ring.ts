/**
 * Peer sampling without replacement: a shuffled ring, as in SWIM.
 *
 * The node shuffles its peers and walks through the list. One such walk is a *lap*, after which it shuffles again. So
 * the choice is random, but every peer is chosen once in each lap, and no peer is left out for long. That spreads a
 * value better than independent random choices do. A node with very many peers uses Sample.ts instead.
 */
import type * as Random from "effect/Random"
import type { NodeId } from "../../protocol/Message.ts"
import { randomIndex } from "../../runtime/environment/RandomIndex.ts"
import * as PeerSet from "./PeerSet.ts"

/** A position on the ring. Immutable. */
export interface Ring {
  /** The distinct peers. */
  readonly peers: ReadonlyArray<NodeId>
  /** The peers in the shuffled order of the current lap. */
  readonly lap: ReadonlyArray<NodeId>
  /** How many peers of the lap have been passed. */
  readonly position: number
  /** Peers that were skipped because they were excluded or already chosen; they come first next time. */
  readonly skipped: ReadonlyArray<NodeId>
}

const none: ReadonlyArray<NodeId> = []

/** A ring of these nodes except `self`, before its first lap. Duplicates count once. */
export const make = (nodes: ReadonlyArray<NodeId>, self?: NodeId): Ring => {
  const peers = new Set(nodes)
  if (self !== undefined) peers.delete(self)
  return { peers: [...peers], lap: none, position: 0, skipped: none }
}

/** Fisher–Yates: every order is equally likely. */
const shuffle = (nodes: ReadonlyArray<NodeId>, random: Random.Random): ReadonlyArray<NodeId> => {
  const order = nodes.slice()
  for (let last = order.length - 1; last > 0; last--) {
    const other = randomIndex(random, last + 1)
    const moved = order[last] ?? ""
    order[last] = order[other] ?? ""
    order[other] = moved
  }
  return order
}

/**
 * Chooses the next `count` peers, all different and none of them `except`. It returns fewer only if there are no
 * others. A fraction is rounded up, and a negative count or NaN chooses no peer. The second result is the ring to use
 * for the next choice.
 */
export const take = (
  ring: Ring,
  count: number,
  except: NodeId | undefined,
  random: Random.Random
): readonly [peers: ReadonlyArray<NodeId>, ring: Ring] => {
  const { peers } = ring
  // Whether `except` is among the peers only matters when all the others are wanted.
  const isPeer = count > peers.length - 1 && except !== undefined && peers.includes(except)
  const wanted = count > 0 ? Math.min(Math.ceil(count), isPeer ? peers.length - 1 : peers.length) : 0
  if (wanted === 0) return [none, ring]
  const taken = PeerSet.make(wanted)
  let { lap, position } = ring
  let skipped: Set<NodeId> | undefined
  for (let turn = 0; turn < ring.skipped.length || taken.size < wanted; turn++) {
    const isInLap = turn >= ring.skipped.length
    if (isInLap && position === lap.length) {
      lap = shuffle(peers, random)
      position = 0
    }
    const peer = (isInLap ? lap[position++] : ring.skipped[turn]) ?? ""
    if (taken.size < wanted && peer !== except && !PeerSet.has(taken, peer)) {
      PeerSet.add(taken, peer)
    } else {
      skipped ??= new Set()
      skipped.add(peer)
    }
  }
  return [taken.list, { peers, lap, position, skipped: skipped === undefined ? none : [...skipped] }]
}
