/**
 * Peer sampling without replacement: a shuffled ring, as in SWIM.
 *
 * The node shuffles its peers and walks through the list. One such walk is a *lap*, after which it shuffles again. So
 * the choice is random, but every peer is chosen once in each lap, and no peer is left out for long. That spreads a
 * value better than independent random choices do. A node with more than 1,000 peers makes no laps: each of its choices
 * is an independent random sample.
 */
import type * as Random from "effect/Random"
import type { NodeId } from "../../protocol/Message.ts"
import { randomIndex } from "../../runtime/environment/RandomIndex.ts"
import { PeerSet } from "./PeerSet.ts"

/** A position on the ring. Immutable. */
export interface Ring {
  /** The distinct peers. A ring without laps has the list that it was made of, which may name the node itself. */
  readonly nodes: ReadonlyArray<NodeId>
  /** The node itself, which is never chosen. */
  readonly self: NodeId | undefined
  /** The peers in the shuffled order of the current lap. */
  readonly lap: ReadonlyArray<NodeId>
  /** How many peers of the lap have been passed. */
  readonly position: number
  /** Peers that were skipped because they were excluded or already chosen; they come first next time. */
  readonly skipped: ReadonlyArray<NodeId>
}

/** The chosen peers, and the ring to use for the next choice. */
type Choice = readonly [peers: ReadonlyArray<NodeId>, ring: Ring]

/**
 * The most peers that are shuffled as a whole. A lap around more peers would hardly ever end, and shuffling them would
 * dominate the node's running time.
 */
const maxShuffledPeers = 1000

const hasLaps = (nodes: ReadonlyArray<NodeId>): boolean => nodes.length - 1 <= maxShuffledPeers

const none: ReadonlyArray<NodeId> = []

/** The distinct nodes, apart from `self` and `except`. */
const distinctPeers = (nodes: ReadonlyArray<NodeId>, self?: NodeId, except?: NodeId): ReadonlyArray<NodeId> => {
  const peers = new Set(nodes)
  for (const excluded of [self, except]) if (excluded !== undefined) peers.delete(excluded)
  return [...peers]
}

/** A ring of these nodes except `self`, before its first lap. Duplicates count once. */
export const make = (named: ReadonlyArray<NodeId>, self?: NodeId): Ring => ({
  nodes: hasLaps(named) ? distinctPeers(named, self) : named,
  self,
  lap: none,
  position: 0,
  skipped: none
})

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
 * Rejection sampling: draws nodes until `count` of them are distinct peers. It gives way to a shuffle of all peers if
 * too many draws fail, because nearly all peers are wanted, or because `random` is a constant stub.
 */
const sample = (
  { nodes, self }: Ring,
  count: number,
  except: NodeId | undefined,
  random: Random.Random
): ReadonlyArray<NodeId> => {
  const taken = new PeerSet()
  for (let draws = Math.min(2 * count, nodes.length); draws > 0; draws--) {
    const peer = nodes[randomIndex(random, nodes.length)] ?? ""
    if (peer !== self && peer !== except && taken.add(peer) && taken.list.length === count) return taken.list
  }
  return shuffle(distinctPeers(nodes, self, except), random).slice(0, count)
}

/** Takes the skipped peers first, and then walks on, into a new lap if necessary. */
const walk = (ring: Ring, count: number, except: NodeId | undefined, random: Random.Random): Choice => {
  const { nodes, self } = ring
  // Whether `except` is among the peers only matters when all the others are wanted.
  const isPeer = count >= nodes.length && except !== undefined && nodes.includes(except)
  const wanted = Math.min(count, isPeer ? nodes.length - 1 : nodes.length)
  if (wanted === 0) return [none, ring]
  const taken = new PeerSet()
  const skipped = new PeerSet()
  let { lap, position } = ring
  for (let turn = 0; turn < ring.skipped.length || taken.list.length < wanted; turn++) {
    const isInLap = turn >= ring.skipped.length
    if (isInLap && position === lap.length) {
      lap = shuffle(nodes, random)
      position = 0
    }
    const peer = (isInLap ? lap[position++] : ring.skipped[turn]) ?? ""
    if (taken.list.length === wanted || peer === except || !taken.add(peer)) skipped.add(peer)
  }
  // The ring lives long, and a copy has no spare capacity.
  return [taken.list, { nodes, self, lap, position, skipped: skipped.list.length === 0 ? none : skipped.list.slice() }]
}

/**
 * Chooses the next `count` peers, all different and none of them `except`. It returns fewer only if there are no
 * others. A fraction is rounded up, and a negative count or NaN chooses no peer.
 */
export const take = (ring: Ring, count: number, except: NodeId | undefined, random: Random.Random): Choice => {
  if (!(count > 0)) return [none, ring]
  const whole = Math.ceil(count)
  return hasLaps(ring.nodes) ? walk(ring, whole, except, random) : [sample(ring, whole, except, random), ring]
}
