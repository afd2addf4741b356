/**
 * Peer sampling without replacement: a shuffled ring, as in SWIM.
 *
 * The node shuffles its peers and walks through the list. One such walk is a *lap*, after which it shuffles again. So
 * the choice is random, but every peer is chosen once in each lap, and no peer is left out for long. That spreads a
 * value better than independent random choices do. With more than 1,000 peers, each lap covers only a random sample of
 * them.
 */
import { memoize } from "effect/Function"
import type * as Random from "effect/Random"
import type { NodeId } from "../../protocol/Message.ts"
import { randomIndex } from "../../runtime/environment/RandomIndex.ts"

/** A position on the ring. Immutable. */
export interface Ring {
  /** The peers, and perhaps the node itself. All nodes of a simulation share this list. */
  readonly nodes: ReadonlyArray<NodeId>
  /** The node itself, which is never chosen. */
  readonly self: NodeId | undefined
  /** How many peers there are, not counting the node itself. */
  readonly size: number
  /** The indices of the peers in `nodes`, in the shuffled order of the current lap. */
  readonly lap: Uint32Array
  /** How many peers of the lap have been passed. */
  readonly position: number
  /** Peers that were skipped because they were excluded or already chosen; they come first next time. */
  readonly skipped: ReadonlyArray<NodeId>
}

const distinct = memoize((nodes: ReadonlyArray<NodeId>): ReadonlyArray<NodeId> => [...new Set(nodes)])

const noLap = new Uint32Array()

/** A ring of these nodes except `self`, before its first lap. Duplicates count once. */
export const make = (named: ReadonlyArray<NodeId>, self?: NodeId): Ring => {
  const nodes = distinct(named)
  const size = self !== undefined && nodes.includes(self) ? nodes.length - 1 : nodes.length
  return { nodes, self, size, lap: noLap, position: 0, skipped: [] }
}

/**
 * The most peers that are shuffled as a whole. A lap around more peers would hardly ever end, and shuffling them would
 * dominate the node's running time.
 */
const maxShuffledPeers = 1000

/** In a larger cluster, each lap is a new random sample of this size. */
const sampleSize = 100

/** A real generator fills a sample with hardly more than `sampleSize` draws. A constant stub would never fill it. */
const maxSampleDraws = 2 * sampleSize

const allIndices = ({ nodes, self }: Ring): Uint32Array =>
  Uint32Array.from(nodes.keys()).filter((index) => nodes[index] !== self)

/**
 * The indices of the peers that the next lap has: either all peers, or a sample of more than `wanted` peers. So one lap
 * is always enough for {@link take}, even if the lap has the excluded peer.
 */
const sampleIndices = (ring: Ring, wanted: number, random: Random.Random): Uint32Array => {
  const { nodes, self, size } = ring
  if (size <= maxShuffledPeers || wanted >= sampleSize) return allIndices(ring)
  const indices = new Set<number>()
  for (let draws = 0; draws < maxSampleDraws; draws++) {
    const index = randomIndex(random, nodes.length)
    if (nodes[index] !== self) indices.add(index)
    if (indices.size === sampleSize) return Uint32Array.from(indices)
  }
  return allIndices(ring)
}

/** Fisher–Yates: every order is equally likely. */
const shuffle = (order: Uint32Array, random: Random.Random): Uint32Array => {
  for (let last = order.length - 1; last > 0; last--) {
    const other = randomIndex(random, last + 1)
    const moved = order[last] ?? 0
    order[last] = order[other] ?? 0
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
  const { nodes, self, size } = ring
  // Whether `except` is among the peers only matters when all the others are wanted.
  const isPeer = count > size - 1 && except !== undefined && except !== self && nodes.includes(except)
  const wanted = count > 0 ? Math.min(Math.ceil(count), isPeer ? size - 1 : size) : 0
  if (wanted === 0) return [[], ring]
  const taken: Array<NodeId> = []
  const skipped: Array<NodeId> = []
  let { lap, position } = ring
  for (let turn = 0; turn < ring.skipped.length || taken.length < wanted; turn++) {
    if (turn >= ring.skipped.length && position === lap.length) {
      lap = shuffle(sampleIndices(ring, wanted, random), random)
      position = 0
    }
    const peer = ring.skipped[turn] ?? nodes[lap[position++] ?? 0] ?? ""
    if (taken.length < wanted && peer !== except && !taken.includes(peer)) taken.push(peer)
    else if (!skipped.includes(peer)) skipped.push(peer)
  }
  return [taken, { nodes, self, size, lap, position, skipped }]
}
