/**
 * A partition: nodes of different groups are cut off from one another.
 *
 * Chance draws one of Maelstrom's four kinds, as Jepsen does (`jepsen.nemesis`): one node alone, a minority of a third, two
 * halves, or a ring of majorities.
 */
import * as Schema from "effect/Schema"
import type { NodeId } from "../../protocol/Message.ts"
import { type Descriptor, formatNodes, type TypeOf } from "./Descriptor.ts"
import { below, type Draw, shuffle, split } from "./Sampling.ts"
import * as MajoritiesRing from "./MajoritiesRing.ts"
import * as Impact from "./Impact.ts"
import type { Cut } from "./Injector.ts"

/** What is wrong with the groups of a partition if a node is named twice; undefined if none is. */
export const overlap = (groups: ReadonlyArray<ReadonlyArray<NodeId>>): string | undefined => {
  const names = groups.flat()
  const twice = names.find((name, at) => names.indexOf(name) !== at)
  return twice === undefined ? undefined : `${twice} is named twice; a node can be in one group only`
}

/** A single group: nobody is cut off. */
export const Partition = Schema.TaggedStruct("Partition", { groups: Schema.Array(Schema.Array(Schema.String)) })
export type Partition = TypeOf<typeof Partition>

/** Cuts every group off from the others. */
const between = (groups: ReadonlyArray<ReadonlyArray<NodeId>>): Cut => {
  const groupOf = new Map(groups.flatMap((group, index) => group.map((node) => [node, index] as const)))
  return (src, dest) => groupOf.get(src) !== groupOf.get(dest)
}

/** Those outside the largest group were cut off. */
const matter = (groups: ReadonlyArray<ReadonlyArray<NodeId>>): Impact.Impact | undefined => {
  const [, ...smaller] = groups.toSorted((a, b) => b.length - a.length)
  const few = smaller.flat()
  return few.length === 0 ? undefined : Impact.ofNodes(few, "cut off")
}

export const descriptor = ({ groups }: Partition): Descriptor => ({
  name: "partition",
  detail: groups.length === 1 ? "cuts nobody off" : groups.map(formatNodes).join(" | "),
  impact: matter(groups),
  nodes: groups.flat(),
  invalidReason: overlap(groups),
  inflict: ({ cut }) => cut(between(groups))
})

/**
 * Each of the four kinds is as likely as the others. In a cluster of three nodes or fewer, the minority of a third is empty, and
 * nobody is cut off.
 */
export const draw: Draw<Partition | MajoritiesRing.MajoritiesRing> = (random, everybody) => {
  const nodes = shuffle(random, everybody)
  const { length } = nodes
  const kind = below(random, 4)
  if (kind === 3) return MajoritiesRing.draw(random, nodes)
  const count = [1, Math.ceil(length / 3) - 1, Math.floor(length / 2)][kind] ?? 1
  return Partition.make({ groups: split(nodes, count).filter((group) => group.length > 0) })
}
