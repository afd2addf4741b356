/**
 * Maelstrom's topologies, which the `topology` message suggests to the nodes.
 */
import type { NodeId } from "../../../node/protocol/Message.ts"

export const shapes = ["grid", "line", "tree", "tree2", "tree3", "tree4", "total"] as const
export type Shape = (typeof shapes)[number]

const link = (nodes: ReadonlyArray<NodeId>, isLinked: (a: number, b: number) => boolean) =>
  Object.fromEntries(
    nodes.map((node, a) => [node, nodes.filter((_, b) => a !== b && (isLinked(a, b) || isLinked(b, a)))])
  )

const tree = (branching: number) => (parent: number, child: number) =>
  Math.floor((child - 1) / branching) === parent && child > 0

const links: Record<Shape, (size: number) => (a: number, b: number) => boolean> = {
  line: () => (a, b) => a + 1 === b,
  total: () => () => true,
  tree: () => tree(2),
  tree2: () => tree(2),
  tree3: () => tree(3),
  tree4: () => tree(4),
  grid: (size) => {
    const side = Math.ceil(Math.sqrt(size))
    return (a, b) => (a + 1 === b && b % side !== 0) || a + side === b
  }
}

/** The neighbours of each node in a topology of this shape. */
export const neighbours = (
  shape: Shape,
  nodes: ReadonlyArray<NodeId>
): Readonly<Record<NodeId, ReadonlyArray<NodeId>>> => link(nodes, links[shape](nodes.length))
