/**
 * The nodes to which a path of live nodes leads from a value's first node. Gossip in rounds that has no other rule for
 * stopping ends when all these nodes have the value.
 */
import * as Graph from "./Graph.ts"
import type { Infection } from "./Infection.ts"
import { deadCountOf, type Resolved } from "./Resolved.ts"

/** Counts down the reachable nodes that lack the current value. */
export interface Reachable {
  /** Begins a value at this node. */
  readonly begin: (first: number) => void
  /** Notes that a node has got the value. */
  readonly remove: (node: number) => void
  /** Whether no reachable node lacks the value. */
  readonly isEmpty: () => boolean
}

/** Without a graph, every live node is reachable. */
const allLive = (liveCount: number): Reachable => {
  let lackingCount = 0
  return {
    begin: () => {
      lackingCount = liveCount
    },
    remove: () => {
      lackingCount--
    },
    isEmpty: () => lackingCount === 0
  }
}

/** A breadth-first search for each value, along the links of all these graphs. */
const bySearch = (nodeCount: number, graphs: ReadonlyArray<Graph.Graph>, infection: Infection): Reachable => {
  const isFound = new Uint8Array(nodeCount)
  const found = new Int32Array(nodeCount)
  let foundCount = 0
  let lackingCount = 0
  const visit = (node: number): void => {
    if (isFound[node] === 1 || !infection.isAlive(node)) return
    isFound[node] = 1
    found[foundCount++] = node
  }
  return {
    begin: (first) => {
      isFound.fill(0)
      foundCount = 0
      visit(first)
      for (let next = 0; next < foundCount; next++) {
        const node = found[next] ?? 0
        for (const { neighbours, offsets } of graphs) {
          for (let at = offsets[node] ?? 0; at < (offsets[node + 1] ?? 0); at++) visit(neighbours[at] ?? 0)
        }
      }
      lackingCount = foundCount
    },
    // A user's `Peers` may choose a node that is no neighbour, and so reach a node that the search has not found.
    remove: (node) => {
      lackingCount -= isFound[node] ?? 0
    },
    isEmpty: () => lackingCount === 0
  }
}

/** The links that a value can cross. A pull carries it against the link, and only a user's graph has one-way links. */
const pathsOf = ({ mode, topology }: Resolved, graph: Graph.Graph): ReadonlyArray<Graph.Graph> => {
  if (mode === "push" || typeof topology === "string") return [graph]
  return mode === "pull" ? [Graph.reverse(graph)] : [graph, Graph.reverse(graph)]
}

/** `graph` is undefined if any node can send to any other. */
export const make = (options: Resolved, graph: Graph.Graph | undefined, infection: Infection): Reachable =>
  graph === undefined
    ? allLive(options.node_count - deadCountOf(options))
    : bySearch(options.node_count, pathsOf(options, graph), infection)
