/**
 * Who hosts a meeting, by rendezvous hashing: the nodes with the highest scores.
 *
 * Each node's score is a hash of the meeting's beginning and the node's name. So everybody finds the same hosts without a
 * message, each node is host equally often in random order, and a node that is missing from somebody's list changes only the
 * meetings that it would have hosted. Thaler, Ravishankar: Using Name-Based Mappings to Increase Hit Rates (1998).
 *
 * @module
 * @since 0.1.0
 */
import type { NodeId } from "../protocol/Message.ts"
import * as Digest from "./data/Digest.ts"

/**
 * The `count` hosts of the meeting that begins at `begin`, the highest first; all nodes if there are fewer.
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
