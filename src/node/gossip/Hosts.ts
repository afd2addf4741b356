/**
 * Chooses the hosts of a meeting (the coordinators of a gossip round) by rendezvous hashing.
 *
 * Each node gets a score, which is a hash of the meeting's start time and the node's name. The nodes with the highest
 * scores are the hosts. This has three consequences:
 * - All nodes compute the same hosts without exchanging a message.
 * - All nodes host equally often on average, in pseudo-random order.
 * - If two nodes disagree on whether a third is a member, they disagree only about the meetings that it would host.
 *
 * See Thaler, Ravishankar: Using Name-Based Mappings to Increase Hit Rates (1998).
 *
 * @module
 * @since 0.1.0
 */
import type { NodeId } from "../protocol/Message.ts"
import * as Digest from "./data/Digest.ts"

/**
 * The `count` hosts of the meeting that begins at time `begin`, highest score first. If there are fewer than `count`
 * nodes, all of them are hosts.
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
