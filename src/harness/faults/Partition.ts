/**
 * A network partition: nodes in different groups cannot reach each other.
 *
 * The nemesis picks one of the four kinds that Maelstrom uses (`jepsen.nemesis`): one isolated node, a minority third,
 * two halves, or a majorities ring.
 */
import * as Schema from "effect/Schema"
import type { NodeId } from "../../node/protocol/Message.ts"
import { type Descriptor, formatAllNodes, formatNodes, type TypeOf } from "./Descriptor.ts"
import { randomInt, type Draw, shuffle, split } from "./Sampling.ts"
import * as MajoritiesRing from "./MajoritiesRing.ts"
import * as Impact from "./Impact.ts"
import type { Cut } from "./Injector.ts"

/** An error message if a node appears twice in the groups; otherwise undefined. */
export const findOverlap = (groups: ReadonlyArray<ReadonlyArray<NodeId>>): string | undefined => {
  const names = groups.flat()
  const duplicate = names.find((name, index) => names.indexOf(name) !== index)
  return duplicate === undefined ? undefined : `${duplicate} is named twice; a node can be in one group only`
}

/** The nodes that no group lists form one more group. A single group of all nodes cuts no link. */
export const Partition = Schema.TaggedStruct("Partition", { groups: Schema.Array(Schema.Array(Schema.String)) })
export type Partition = TypeOf<typeof Partition>

/** Adds the group of the nodes that the groups omit, and drops the empty groups. */
export const completeGroups = (
  groups: ReadonlyArray<ReadonlyArray<NodeId>>,
  nodes: ReadonlyArray<NodeId>
): ReadonlyArray<ReadonlyArray<NodeId>> => {
  const listed = new Set(groups.flat())
  const omitted = nodes.filter((node) => !listed.has(node))
  return [...groups, omitted].filter((group) => group.length > 0)
}

/** Cuts every link between different groups. */
export const cutBetween = (groups: ReadonlyArray<ReadonlyArray<NodeId>>): Cut => {
  const groupOf = new Map(groups.flatMap((group, index) => group.map((node) => [node, index] as const)))
  return (src, dest) => groupOf.get(src) !== groupOf.get(dest)
}

/** The nodes outside the largest group count as cut off. In a tie, the groups that are listed first do. */
const impactOf = (groups: ReadonlyArray<ReadonlyArray<NodeId>>): Impact.Impact | undefined => {
  const [, ...smaller] = groups.toReversed().toSorted((a, b) => b.length - a.length)
  const isolated = smaller.flat()
  return isolated.length === 0 ? undefined : Impact.ofNodes(isolated, "cut off")
}

export const descriptor = ({ groups }: Partition): Descriptor => ({
  name: "partition",
  detail: groups.length === 1 ? "cuts nobody off" : groups.map(formatNodes).join(" | "),
  listNodes: () => groups.map((group, index) => `group ${index + 1}: ${formatAllNodes(group)}`),
  impact: impactOf(groups),
  nodes: groups.flat(),
  invalidReason: findOverlap(groups),
  inflict: ({ cut }) => cut(cutBetween(groups))
})

/**
 * Picks one of the four kinds of partition uniformly. In Jepsen, two kinds cut no link in a small cluster: the minority
 * third with up to three nodes, and the majorities ring with two nodes. Here these cases isolate one node instead.
 */
export const draw: Draw<Partition | MajoritiesRing.MajoritiesRing> = (random, allNodes) => {
  const nodes = shuffle(random, allNodes)
  const { length } = nodes
  const kind = randomInt(random, 4)
  if (kind === 3 && length > 2) return MajoritiesRing.draw(random, nodes)
  const count = [1, Math.ceil(length / 3) - 1, Math.floor(length / 2)][kind] ?? 1
  return Partition.make({ groups: split(nodes, Math.max(1, count)).filter((group) => group.length > 0) })
}
