/**
 * Die: nodes are killed, and never restart under the same name, like Kubernetes pods with generated names. The end of
 * the fault changes nothing.
 */
import { constVoid } from "effect/Function"
import * as Schema from "effect/Schema"
import { type Descriptor, formatNodes, type TypeOf } from "./Descriptor.ts"
import * as Impact from "./Impact.ts"
import { type Draw, sampleTargets } from "./Sampling.ts"

export const Die = Schema.TaggedStruct("Die", { nodes: Schema.Array(Schema.String) })
export type Die = TypeOf<typeof Die>

export const descriptor = ({ nodes }: Die): Descriptor => ({
  name: "die",
  detail: formatNodes(nodes),
  impact: Impact.ofNodes(nodes, "dead for good"),
  nodes,
  lostMs: Infinity,
  isPermanent: true,
  inflict: ({ crash }) => {
    for (const node of nodes) crash(node, false)
    return constVoid
  }
})

/** Never picks the first node, so that at least one node survives. */
export const draw: Draw<Die> = (random, nodes) => Die.make({ nodes: sampleTargets(random, nodes.slice(1)) })
