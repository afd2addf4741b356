/**
 * Scale-down: nodes shut down gracefully, and never return. The end of the fault changes nothing.
 */
import { constVoid } from "effect/Function"
import * as Schema from "effect/Schema"
import { type Descriptor, formatNodes, type TypeOf } from "./Descriptor.ts"
import * as Impact from "./Impact.ts"
import { type Draw, randomInt, sampleNodes } from "./Sampling.ts"

export const ScaleDown = Schema.TaggedStruct("ScaleDown", { nodes: Schema.Array(Schema.String) })
export type ScaleDown = TypeOf<typeof ScaleDown>

export const descriptor = ({ nodes }: ScaleDown): Descriptor => ({
  name: "scale-down",
  detail: formatNodes(nodes),
  impact: Impact.ofNodes(nodes, "shut down for good"),
  nodes,
  lostMs: Infinity,
  isPermanent: true,
  inflict: ({ leave }) => {
    for (const node of nodes) leave(node, false)
    return constVoid
  }
})

/** Never picks the first node. Half of the time it picks all other nodes, and otherwise a random subset of them. */
export const draw: Draw<ScaleDown> = (random, [, ...others]) =>
  ScaleDown.make({ nodes: randomInt(random, 2) === 0 ? others : sampleNodes(random, others, 1)[0] })
