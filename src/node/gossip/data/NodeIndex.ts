/**
 * Finds a node in a list of nodes in constant time.
 */
import { memoize } from "effect/Function"
import type { NodeId } from "../../protocol/Message.ts"

/** The first index of each name in a list. It is memoized, because all nodes of a simulation share one list. */
export const of: (nodes: ReadonlyArray<NodeId>) => ReadonlyMap<NodeId, number> = memoize((nodes) => {
  const indices = new Map<NodeId, number>()
  nodes.forEach((node, index) => indices.getOrInsert(node, index))
  return indices
})
