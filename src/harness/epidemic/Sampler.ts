/**
 * The choice of peers in `spread`, by index. Unless the user provides a `Peers`, each choice is a uniform sample that
 * depends on no earlier choice, so the values of a run are independent trials.
 */
import type * as Random from "effect/Random"
import * as Sample from "../../node/gossip/data/Sample.ts"
import type { Graph } from "./Graph.ts"

/** Chooses peers, without an allocation for each choice. */
export interface Sampler {
  /**
   * Chooses `count` peers of `node`, but not `sender`, which may be `Sample.noIndex`. It writes the peers to the start
   * of `into`, and returns how many there are. `atMs` is the time since the value's first node got it.
   */
  readonly take: (node: number, count: number, sender: number, atMs: number, into: Array<number>) => number
  /** Chooses one peer, and excludes no sender. Undefined if a node may have no peer, or if there is no quicker way. */
  readonly takeOne?: ((node: number) => number) | undefined
}

const amongAll = (nodeCount: number, random: Random.Random, scratch: Int32Array): Sampler => ({
  take: (node, count, sender, _, into) => Sample.drawIndices(random, nodeCount, count, node, sender, into, scratch),
  takeOne: nodeCount > 1 ? (node) => Sample.drawOther(random, nodeCount, node) : undefined
})

const amongNeighbours = ({ neighbours, offsets }: Graph, random: Random.Random, scratch: Int32Array): Sampler => {
  const positionOf = (neighbour: number, start: number, end: number): number => {
    for (let at = start; at < end; at++) {
      if (neighbours[at] === neighbour) return at - start
    }
    return Sample.noIndex
  }
  return {
    take: (node, count, sender, _, into) => {
      const start = offsets[node] ?? 0
      const end = offsets[node + 1] ?? 0
      const except = sender === Sample.noIndex ? sender : positionOf(sender, start, end)
      const takenCount = Sample.drawIndices(random, end - start, count, Sample.noIndex, except, into, scratch)
      for (let at = 0; at < takenCount; at++) into[at] = neighbours[start + (into[at] ?? 0)] ?? 0
      return takenCount
    }
  }
}

/** Samples among a node's neighbours, or among all other nodes if there is no graph. */
export const uniform = (nodeCount: number, graph: Graph | undefined, random: Random.Random): Sampler => {
  const scratch = new Int32Array(nodeCount)
  return graph === undefined ? amongAll(nodeCount, random, scratch) : amongNeighbours(graph, random, scratch)
}
