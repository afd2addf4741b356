/**
 * How faults are drawn at random: by how much, and whom they strike.
 */
import type * as Random from "effect/Random"
import type { NodeId } from "../../protocol/Message.ts"

/** How strong faults are. These are numbers of a scenario. */
export interface Strength {
  readonly latency: number
  readonly nemesis_interval: number
  readonly loss_rate: number
  readonly duplicate_rate: number
  readonly clock_offset: number
}

/** Draws what a fault does to a cluster of these nodes. */
export type Draw<Fault> = (random: Random.Random, nodes: ReadonlyArray<NodeId>, strength: Strength) => Fault

/** An integer from 0 to `bound` − 1. */
export const below = (random: Random.Random, bound: number): number => Math.floor(random.nextDoubleUnsafe() * bound)

/** These elements in random order. */
export const shuffle = <A>(random: Random.Random, elements: ReadonlyArray<A>): ReadonlyArray<A> => {
  const keyed = elements.map((element) => ({ element, key: random.nextDoubleUnsafe() }))
  return keyed.toSorted((a, b) => a.key - b.key).map(({ element }) => element)
}

/** The first so many nodes, and the others. */
export const split = (nodes: ReadonlyArray<NodeId>, count: number) =>
  [nodes.slice(0, count), nodes.slice(count)] as const

/** Draws at least one node and at most this share of all nodes. Returns them, and then the others. */
export const some = (random: Random.Random, everybody: ReadonlyArray<NodeId>, share: number) => {
  const nodes = shuffle(random, everybody)
  return split(nodes, 1 + below(random, Math.max(1, Math.floor(nodes.length * share))))
}

/** At most a third of the nodes. */
export const struck = (random: Random.Random, nodes: ReadonlyArray<NodeId>): ReadonlyArray<NodeId> =>
  some(random, nodes, 1 / 3)[0]
