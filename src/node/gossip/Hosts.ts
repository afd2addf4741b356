/**
 * Chooses the hosts of a meeting (the coordinators of a round) by rendezvous hashing: the nodes with the highest
 * scores.
 *
 * A node's score is a hash of the meeting's start time and the node's name. So all nodes find the same hosts without a
 * message, each node hosts equally often in pseudo-random order, and a node that is missing from a peer's membership
 * changes only the meetings that it would have hosted. Thaler, Ravishankar: Using Name-Based Mappings to Increase Hit
 * Rates (1998).
 *
 * @module
 * @since 0.1.0
 */
import type { NodeId } from "../protocol/Message.ts"
import * as Digest from "./data/Digest.ts"

/**
 * The `count` hosts of the meeting that begins at time `begin`, highest score first; all nodes if there are fewer.
 *
 * @category algorithms
 * @since 0.1.0
 */
export const of = (nodes: ReadonlyArray<NodeId>, begin: number, count: number): ReadonlyArray<NodeId> => {
  const best: Array<{ readonly node: NodeId; readonly score: number }> = []
  for (const node of nodes) {
    const score = Digest.hash(`${begin} ${node}`)
    if (best.length === count && score <= (best.at(-1)?.score ?? 0)) continue
    if (best.some((other) => other.node === node)) continue
    const index = best.findIndex((other) => other.score < score)
    best.splice(index === -1 ? best.length : index, 0, { node, score })
    if (best.length > count) best.pop()
  }
  return best.map(({ node }) => node)
}
