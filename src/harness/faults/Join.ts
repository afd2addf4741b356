/**
 * Join: new nodes with empty disks become members when the fault ends.
 *
 * The node names of a run are fixed, so a new node must reuse a name. The node that has the name shuts down gracefully
 * when the fault begins, and its state is discarded.
 */
import * as Schema from "effect/Schema"
import { type Descriptor, formatNodes, type TypeOf } from "./Descriptor.ts"
import { type Draw, sampleTargets } from "./Sampling.ts"
import * as Impact from "./Impact.ts"
import { undoAll } from "./Injector.ts"

export const Join = Schema.TaggedStruct("Join", { nodes: Schema.Array(Schema.String) })
export type Join = TypeOf<typeof Join>

export const descriptor = ({ nodes }: Join): Descriptor => ({
  name: "join",
  detail: formatNodes(nodes),
  impact: Impact.ofNodes(nodes, "yet to join"),
  nodes,
  lostMs: Infinity,
  inflict: ({ leave }) => undoAll(nodes.map((node) => leave(node, false)))
})

export const draw: Draw<Join> = (random, nodes) => Join.make({ nodes: sampleTargets(random, nodes) })
