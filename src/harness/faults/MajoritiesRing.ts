/**
 * A ring of majorities: each node hears only some others, which form a majority of the cluster together with it, and no two nodes
 * need hear the same. This is the fourth of Jepsen's partitions.
 */
import { constTrue } from "effect/Function"
import type * as Random from "effect/Random"
import * as Schema from "effect/Schema"
import type { NodeId } from "../../protocol/Message.ts"
import type { Descriptor, TypeOf } from "./Descriptor.ts"
import { below } from "./Sampling.ts"
import * as Impact from "./Impact.ts"
import type { Cut } from "./Injector.ts"

export const MajoritiesRing = Schema.TaggedStruct("MajoritiesRing", {
  heard: Schema.Array(Schema.Tuple([Schema.String, Schema.Array(Schema.String)]))
})
export type MajoritiesRing = TypeOf<typeof MajoritiesRing>

/** Each node and whom it hears. */
type Heard = MajoritiesRing["heard"]

/** The size of the smallest majority of so many nodes. */
const majority = (size: number): number => Math.floor(size / 2) + 1

/** Each node hears its neighbours on both sides of this ring, as many as make a majority together with it. */
const perfectRing = (ring: ReadonlyArray<NodeId>): Heard => {
  const size = majority(ring.length)
  const before = Math.floor(size / 2)
  return ring.map((node, place) => {
    const around = [...ring.slice(place), ...ring.slice(0, place)]
    return [node, [...around.slice(ring.length - before), ...around.slice(1, size - before)]]
  })
}

/** A node and whom it hears. */
interface Hearer {
  readonly node: NodeId
  readonly others: Set<Hearer>
}

/** Draws a hearer that suits, from the first of these lists that has one. Shuffles each list only until one is found. */
const first = (
  random: Random.Random,
  lists: ReadonlyArray<Array<Hearer>>,
  suits: (hearer: Hearer) => boolean
): Hearer => {
  for (const list of lists) {
    for (let at = 0; at < list.length; at++) {
      const drawn = list.splice(at + below(random, list.length - at), 1)
      list.splice(at, 0, ...drawn)
      const [hearer] = drawn
      if (hearer !== undefined && suits(hearer)) return hearer
    }
  }
  throw new Error("nobody suits")
}

/**
 * A graph in which every node hears a majority, and hearing is mutual. It begins without edges. Each edge connects a node
 * that hears the fewest others with a node that it does not hear yet; among those, again one that hears the fewest.
 */
const stochasticRing = (random: Random.Random, nodes: ReadonlyArray<NodeId>): Heard => {
  const hearers = nodes.map((node): Hearer => ({ node, others: new Set() }))
  /** Those that hear nobody, those that hear one other, those that hear two, … */
  const byCount = hearers.map((_, count) => (count === 0 ? [...hearers] : []))
  const hear = (one: Hearer, other: Hearer) => {
    const peers = byCount[one.others.size]
    peers?.splice(peers.indexOf(one), 1)
    one.others.add(other)
    byCount[one.others.size]?.push(one)
  }
  for (;;) {
    const one = first(random, byCount, constTrue)
    if (one.others.size + 1 >= majority(nodes.length)) break
    const other = first(random, byCount, (hearer) => hearer !== one && !one.others.has(hearer))
    hear(one, other)
    hear(other, one)
  }
  return hearers.map(({ node, others }) => [node, [...others].map((other) => other.node)])
}

/** The largest cluster whose ring of majorities is a perfect ring. */
const mostInPerfectRing = 5

/** A ring of these nodes, which are in random order. */
export const draw = (random: Random.Random, nodes: ReadonlyArray<NodeId>): MajoritiesRing =>
  MajoritiesRing.make({ heard: nodes.length <= mostInPerfectRing ? perfectRing(nodes) : stochasticRing(random, nodes) })

/** Cuts every node off from those that it does not hear. */
const beyondMajorities = (heard: Heard): Cut => {
  const heardBy = new Map(heard.map(([node, others]) => [node, new Set(others)]))
  return (src, dest) => src !== dest && heardBy.get(dest)?.has(src) !== true
}

/** Whom each node hears. Where names would take more than a line, only how many others. */
const majorities = (heard: Heard): string => {
  if (heard.length <= 5) return heard.map(([node, others]) => `${node} hears ${others.join() || "nobody"}`).join("; ")
  const counts = heard.map(([, others]) => others.length)
  const [least, most] = [Math.min(...counts), Math.max(...counts)]
  return `each node hears ${least === most ? least : `${least} to ${most}`} of the ${heard.length - 1} others`
}

export const descriptor = ({ heard }: MajoritiesRing): Descriptor => ({
  name: "partition",
  detail: `ring of majorities, ${majorities(heard)}`,
  impact: { ...Impact.ofNetwork("every node", "cut off from some others", 0.5), isPlural: false },
  nodes: heard.flatMap(([node, others]) => [node, ...others]),
  inflict: ({ cut }) => cut(beyondMajorities(heard))
})
