/**
 * Jepsen's `majorities-ring` partition: every node receives messages from ("hears") a majority of the cluster, counting
 * itself, but different nodes hear different majorities.
 */
import { constTrue } from "effect/Function"
import type * as Random from "effect/Random"
import * as Schema from "effect/Schema"
import type { NodeId } from "../../node/protocol/Message.ts"
import { compareNodes, type Descriptor, formatAllNodes, type TypeOf } from "./Descriptor.ts"
import { randomInt } from "./Sampling.ts"
import * as Impact from "./Impact.ts"
import type { Cut } from "./Injector.ts"

export const MajoritiesRing = Schema.TaggedStruct("MajoritiesRing", {
  heard: Schema.Array(Schema.Tuple([Schema.String, Schema.Array(Schema.String)]))
})
export type MajoritiesRing = TypeOf<typeof MajoritiesRing>

/** Each node, with the nodes whose messages reach it. */
type Heard = MajoritiesRing["heard"]

/** The smallest majority of a cluster of `size` nodes. */
const majority = (size: number): number => Math.floor(size / 2) + 1

/** Each node hears its nearest neighbours on both sides of the ring, just enough for a majority with itself. */
const perfectRing = (ring: ReadonlyArray<NodeId>): Heard => {
  const size = majority(ring.length)
  const before = Math.floor(size / 2)
  return ring.map((node, index) => {
    const around = [...ring.slice(index), ...ring.slice(0, index)]
    return [node, [...around.slice(ring.length - before), ...around.slice(1, size - before)]]
  })
}

/** A vertex of the graph: a node and the nodes it hears. */
interface Vertex {
  readonly node: NodeId
  readonly others: Set<Vertex>
}

/** Picks a random matching vertex from the first list that has one. Each list is shuffled lazily, up to the match. */
const pickFirstMatch = (
  random: Random.Random,
  lists: ReadonlyArray<Array<Vertex>>,
  matches: (vertex: Vertex) => boolean
): Vertex => {
  for (const list of lists) {
    for (let index = 0; index < list.length; index++) {
      const drawn = list.splice(index + randomInt(random, list.length - index), 1)
      list.splice(index, 0, ...drawn)
      const [vertex] = drawn
      if (vertex !== undefined && matches(vertex)) return vertex
    }
  }
  throw new Error("no vertex matches")
}

/**
 * Builds a random undirected graph in which every node hears a majority. Starting without edges, it repeatedly links a
 * node of lowest degree to a non-neighbour of lowest degree.
 */
const stochasticRing = (random: Random.Random, nodes: ReadonlyArray<NodeId>): Heard => {
  const vertices = nodes.map((node): Vertex => ({ node, others: new Set() }))
  /** The vertices, bucketed by degree. */
  const byDegree = vertices.map((_, count) => (count === 0 ? [...vertices] : []))
  const addEdge = (one: Vertex, other: Vertex) => {
    const peers = byDegree[one.others.size]
    peers?.splice(peers.indexOf(one), 1)
    one.others.add(other)
    byDegree[one.others.size]?.push(one)
  }
  for (;;) {
    const one = pickFirstMatch(random, byDegree, constTrue)
    if (one.others.size + 1 >= majority(nodes.length)) break
    const other = pickFirstMatch(random, byDegree, (vertex) => vertex !== one && !one.others.has(vertex))
    addEdge(one, other)
    addEdge(other, one)
  }
  return vertices.map(({ node, others }) => [node, [...others].map((other) => other.node)])
}

/** Larger clusters get a stochastic ring instead of a perfect one, as in Jepsen. */
const maxPerfectRingSize = 5

/** Generates the partition. The caller has already shuffled `nodes`. */
export const draw = (random: Random.Random, nodes: ReadonlyArray<NodeId>): MajoritiesRing =>
  MajoritiesRing.make({
    heard: nodes.length <= maxPerfectRingSize ? perfectRing(nodes) : stochasticRing(random, nodes)
  })

/** Adds the nodes that `heard` omits. They hear nobody. */
export const completeHeard = (heard: Heard, nodes: ReadonlyArray<NodeId>): Heard => {
  const listed = new Set(heard.map(([node]) => node))
  const omitted = nodes.filter((node) => !listed.has(node))
  return [...heard, ...omitted.map((node) => [node, []] as const)]
}

/** Cuts every link that is not in `heard`. */
export const cutUnheard = (heard: Heard): Cut => {
  const heardBy = new Map(heard.map(([node, others]) => [node, new Set(others)]))
  return (src, dest) => src !== dest && heardBy.get(dest)?.has(src) !== true
}

/** Lists whom each node hears. For clusters whose names would not fit on a line, it gives only counts. */
const formatHeard = (heard: Heard): string => {
  if (heard.length <= 5) return heard.map(([node, others]) => `${node} hears ${others.join() || "nobody"}`).join("; ")
  const counts = heard.map(([, others]) => others.length)
  const min = Math.min(...counts)
  const max = Math.max(...counts)
  return `each node hears ${min === max ? min : `${min} to ${max}`} of the ${heard.length - 1} others`
}

export const descriptor = ({ heard }: MajoritiesRing): Descriptor => ({
  name: "partition",
  detail: `ring of majorities, ${formatHeard(heard)}`,
  listNodes: () =>
    heard
      .toSorted(([a], [b]) => compareNodes(a, b))
      .map(([node, others]) => `${node} hears ${formatAllNodes(others) || "nobody"}`),
  impact: { ...Impact.ofNetwork("every node", "cut off from some others"), isPlural: false },
  nodes: heard.flatMap(([node, others]) => [node, ...others]),
  inflict: ({ cut }) => cut(cutUnheard(heard))
})
