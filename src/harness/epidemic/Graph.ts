/**
 * The links between the nodes of `spread`, in two typed arrays (compressed sparse rows). A node is an index.
 */
import * as NodeIndex from "../../node/gossip/data/NodeIndex.ts"
import * as Sample from "../../node/gossip/data/Sample.ts"
import type { Topology } from "../../node/gossip/Peers.ts"
import * as Topologies from "../world/network/Topology.ts"
import { FastRng } from "../world/Rng.ts"
import type { Resolved } from "./Resolved.ts"

/** A directed graph. No node is its own neighbour, and no node has a neighbour twice. */
export interface Graph {
  /** The neighbours of node i stand in `neighbours` from `offsets[i]` up to, but not including, `offsets[i + 1]`. */
  readonly offsets: Int32Array
  readonly neighbours: Int32Array
}

/** Reports each link of a graph. It is called twice, and must report the same links each time. */
type Links = (onLink: (from: number, to: number) => void) => void

/** Drops, in place, each node's links to itself and its repeated links. */
const deduplicate = ({ neighbours, offsets }: Graph): Graph => {
  const nodeCount = offsets.length - 1
  const lastLinkedFrom = new Int32Array(nodeCount).fill(Sample.noIndex)
  let keptCount = 0
  for (let node = 0; node < nodeCount; node++) {
    const start = offsets[node] ?? 0
    const end = offsets[node + 1] ?? 0
    offsets[node] = keptCount
    for (let at = start; at < end; at++) {
      const neighbour = neighbours[at] ?? 0
      if (neighbour === node || lastLinkedFrom[neighbour] === node) continue
      lastLinkedFrom[neighbour] = node
      neighbours[keptCount++] = neighbour
    }
  }
  offsets[nodeCount] = keptCount
  return { offsets, neighbours: neighbours.subarray(0, keptCount) }
}

/** Sorts the links by the node that they leave, with a counting sort. */
const build = (nodeCount: number, links: Links): Graph => {
  const offsets = new Int32Array(nodeCount + 1)
  links((from) => {
    offsets[from + 1] = (offsets[from + 1] ?? 0) + 1
  })
  for (let node = 0; node < nodeCount; node++) offsets[node + 1] = (offsets[node + 1] ?? 0) + (offsets[node] ?? 0)
  const neighbours = new Int32Array(offsets[nodeCount] ?? 0)
  const nextFree = offsets.slice()
  links((from, to) => {
    const at = nextFree[from] ?? 0
    neighbours[at] = to
    nextFree[from] = at + 1
  })
  return deduplicate({ offsets, neighbours })
}

/** Each node links to `degree / 2` distinct others, and they link back. Two nodes may choose each other. */
const randomLinks =
  ({ degree, node_count, seed }: Resolved): Links =>
  (onLink) => {
    const random = new FastRng(seed, "graph")
    const scratch = new Int32Array(node_count)
    const others: Array<number> = []
    for (let node = 0; node < node_count; node++) {
      Sample.drawIndices(random, node_count, degree / 2, node, Sample.noIndex, others, scratch)
      for (const other of others) {
        onLink(node, other)
        onLink(other, node)
      }
    }
  }

const shapeLinks =
  (shape: Topologies.Shape, nodeCount: number): Links =>
  (onLink) => {
    for (let node = 0; node < nodeCount; node++) {
      for (const other of Topologies.neighbourIndices(shape, node, nodeCount)) onLink(node, other)
    }
  }

/** The nodes of a user's own graph are its keys, in their order. */
const ownLinks = (topology: Topology): Links => {
  const indices = NodeIndex.of(Object.keys(topology))
  return (onLink) => {
    for (const [name, node] of indices) {
      for (const other of topology[name] ?? []) onLink(node, indices.get(other) ?? node)
    }
  }
}

/** The graph of a run. Undefined for `total`, which would have N² links. */
export const of = (options: Resolved): Graph | undefined => {
  const { node_count, topology } = options
  if (topology === "total") return undefined
  if (topology === "random") return build(node_count, randomLinks(options))
  return build(node_count, typeof topology === "string" ? shapeLinks(topology, node_count) : ownLinks(topology))
}

/** The neighbours of a node, as a view of the graph. */
export const neighboursOf = ({ neighbours, offsets }: Graph, node: number): Int32Array =>
  neighbours.subarray(offsets[node], offsets[node + 1])

/** The graph in which every link points the other way. */
export const reverse = (graph: Graph): Graph => {
  const nodeCount = graph.offsets.length - 1
  return build(nodeCount, (onLink) => {
    for (let node = 0; node < nodeCount; node++) {
      for (const other of neighboursOf(graph, node)) onLink(other, node)
    }
  })
}
