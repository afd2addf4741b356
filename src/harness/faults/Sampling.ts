/**
 * Random sampling for the nemesis: which nodes a fault targets, and how severe it is.
 */
import type * as Random from "effect/Random"
import type { NodeId } from "../../node/protocol/Message.ts"

/** The scenario settings that determine how severe faults are. */
export interface Severity {
  /** The mean latency of the slowest link. */
  readonly latency: number
  readonly nemesis_interval: number
  readonly loss_rate: number
  readonly duplicate_rate: number
  readonly clock_offset: number
  readonly reorder_jitter?: number
  readonly publish?: boolean
}

/** Generates a random fault for a cluster, at a time in ms since the start of its run. */
export type Draw<Fault> = (
  random: Random.Random,
  nodes: ReadonlyArray<NodeId>,
  severity: Severity,
  nowMs: number
) => Fault

/** A random integer from 0 to `bound` − 1. */
export const randomInt = (random: Random.Random, bound: number): number => Math.floor(random.nextDoubleUnsafe() * bound)

/** These elements in random order. */
export const shuffle = <A>(random: Random.Random, elements: ReadonlyArray<A>): ReadonlyArray<A> => {
  const keyed = elements.map((element) => ({ element, key: random.nextDoubleUnsafe() }))
  return keyed.toSorted((a, b) => a.key - b.key).map(({ element }) => element)
}

/** Splits into the first `count` nodes and the rest. */
export const split = (nodes: ReadonlyArray<NodeId>, count: number) =>
  [nodes.slice(0, count), nodes.slice(count)] as const

/** Picks at least one node and at most `maxFraction` of all nodes. Returns the picked nodes and the rest. */
export const sampleNodes = (random: Random.Random, allNodes: ReadonlyArray<NodeId>, maxFraction: number) => {
  const nodes = shuffle(random, allNodes)
  return split(nodes, 1 + randomInt(random, Math.max(1, Math.floor(nodes.length * maxFraction))))
}

/** Picks the targets of a process fault: at least one node, and at most a third of them. */
export const sampleTargets = (random: Random.Random, nodes: ReadonlyArray<NodeId>): ReadonlyArray<NodeId> =>
  sampleNodes(random, nodes, 1 / 3)[0]

/**
 * Picks the targets of a broker fault. Half of the time these are all nodes, as if they shared one NATS server.
 * Otherwise {@link sampleTargets} picks them.
 */
export const sampleAllOrTargets = (random: Random.Random, nodes: ReadonlyArray<NodeId>): ReadonlyArray<NodeId> =>
  randomInt(random, 2) === 0 ? nodes : sampleTargets(random, nodes)

/** A random integer from `minimum` to `maximum`, whose logarithm is uniform. */
export const logUniformInt = (random: Random.Random, minimum: number, maximum: number): number =>
  Math.round(minimum * (maximum / minimum) ** random.nextDoubleUnsafe())
