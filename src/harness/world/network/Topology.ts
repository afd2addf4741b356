/**
 * Maelstrom's topologies, which the `topology` message suggests to the nodes.
 */
import type { NodeId } from "../../../node/protocol/Message.ts"

export const shapes = ["grid", "line", "tree", "tree2", "tree3", "tree4", "total"] as const
export type Shape = (typeof shapes)[number]

/** The indices of a node's neighbours, ascending. It may include indices at which there is no node. */
type Links = (index: number, size: number) => ReadonlyArray<number>

const tree =
  (branching: number): Links =>
  (index) => [
    Math.floor((index - 1) / branching),
    ...Array.from({ length: branching }, (_, child) => branching * index + 1 + child)
  ]

const links: Record<Shape, Links> = {
  line: (index) => [index - 1, index + 1],
  total: (index, size) => Array.from({ length: size - 1 }, (_, other) => (other < index ? other : other + 1)),
  tree: tree(2),
  tree2: tree(2),
  tree3: tree(3),
  tree4: tree(4),
  grid: (index, size) => {
    const side = Math.ceil(Math.sqrt(size))
    const column = index % side
    return [index - side, column > 0 ? index - 1 : -1, column < side - 1 ? index + 1 : -1, index + side]
  }
}

/** The indices of the neighbours of one among `size` nodes, ascending. */
export const neighbourIndices = (shape: Shape, index: number, size: number): ReadonlyArray<number> =>
  links[shape](index, size).filter((other) => other >= 0 && other < size)

/** The neighbours of each node in a topology of this shape. */
export const neighbours = (
  shape: Shape,
  nodes: ReadonlyArray<NodeId>
): Readonly<Record<NodeId, ReadonlyArray<NodeId>>> => {
  const neighboursOf = (index: number): ReadonlyArray<NodeId> =>
    neighbourIndices(shape, index, nodes.length).map((other) => nodes[other] ?? "")
  return Object.fromEntries(nodes.values().map((node, index) => [node, neighboursOf(index)]))
}
