/**
 * Leave: nodes shut down gracefully, as on SIGTERM, and stop being members. They come back with their disks.
 */
import * as Schema from "effect/Schema"
import { type Descriptor, formatNodes, type TypeOf } from "./Descriptor.ts"
import { type Draw, sampleTargets } from "./Sampling.ts"
import * as Impact from "./Impact.ts"
import { undoAll } from "./Injector.ts"

export const Leave = Schema.TaggedStruct("Leave", { nodes: Schema.Array(Schema.String) })
export type Leave = TypeOf<typeof Leave>

export const descriptor = ({ nodes }: Leave): Descriptor => ({
  name: "leave",
  detail: formatNodes(nodes),
  impact: Impact.ofNodes(nodes, "out of the cluster"),
  nodes,
  lostMs: 0,
  inflict: ({ leave }) => undoAll(nodes.map((node) => leave(node, true)))
})

export const draw: Draw<Leave> = (random, nodes) => Leave.make({ nodes: sampleTargets(random, nodes) })
