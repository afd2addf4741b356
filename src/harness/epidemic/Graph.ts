/**
 * The nodes of a run of `spread`, and the links between them.
 */
import * as NodeIndex from "../../node/gossip/data/NodeIndex.ts"
import * as Sample from "../../node/gossip/data/Sample.ts"
import type { Topology } from "../../node/gossip/Peers.ts"
import type { NodeId } from "../../node/protocol/Message.ts"
import * as Topologies from "../world/network/Topology.ts"
import * as NodeNames from "../world/nodes/NodeNames.ts"
import { FastRng } from "../world/Rng.ts"
import type { Resolved } from "./Options.ts"

/** The nodes of a cluster. */
export interface Nodes {
  readonly names: ReadonlyArray<NodeId>
  /** The index of a name in `names`. Throws if it is not there. */
  readonly indexOf: (name: NodeId) => number
}

const throwUnknown = (name: NodeId): never => {
  throw new TypeError(`Peers has chosen ${JSON.stringify(name)}, which is not a node; choose among env.nodes`)
}

/** The nodes n0, n1, … `indexOf` parses the name: building a Map of a million names takes longer than a value does. */
const numbered = (count: number): Nodes => {
  // As in a real `init`, `JSON.parse` interns the names, so that comparing two names compares only pointers.
  const names: ReadonlyArray<NodeId> = JSON.parse(JSON.stringify(NodeNames.numbered(count)))
  const indexOf = (name: NodeId): number => {
    let index = 0
    for (let at = 1; at < name.length; at++) index = 10 * index + name.charCodeAt(at) - 48
    return names[index] === name ? index : throwUnknown(name)
  }
  return { names, indexOf }
}

/** The keys of the user's own graph, or else n0, n1, … */
export const nodesOf = ({ node_count, topology }: Resolved): Nodes => {
  if (typeof topology === "string") return numbered(node_count)
  const names = Object.keys(topology)
  const indices = NodeIndex.of(names)
  return { names, indexOf: (name) => indices.get(name) ?? throwUnknown(name) }
}

/** Each node links to `degree / 2` distinct others, and they link back. Two nodes may choose each other. */
const random = ({ degree, seed }: Resolved, { indexOf, names }: Nodes): Topology => {
  const rng = new FastRng(seed, "graph")
  const lists = names.map((): Array<NodeId> => [])
  names.forEach((self, index) => {
    const own = lists[index] ?? []
    for (const other of Sample.take(names, self, degree / 2, undefined, rng)) {
      if (own.includes(other)) continue
      own.push(other)
      lists[indexOf(other)]?.push(self)
    }
  })
  return Object.fromEntries(names.values().map((name, index) => [name, lists[index]?.slice() ?? []]))
}

/** Each node's neighbours. Undefined for `total`, whose lists would have N² entries. */
export const topologyOf = (options: Resolved, nodes: Nodes): Topology | undefined => {
  const { topology } = options
  if (typeof topology !== "string") return topology
  if (topology === "total") return undefined
  return topology === "random" ? random(options, nodes) : Topologies.neighbours(topology, nodes.names)
}
