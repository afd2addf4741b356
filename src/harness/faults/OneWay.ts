/**
 * A one-way (asymmetric) partition: the `deaf` nodes receive nothing from the `others`, but their own messages still
 * arrive.
 */
import * as Schema from "effect/Schema"
import { type Descriptor, formatAllNodes, formatNodes, type TypeOf } from "./Descriptor.ts"
import { type Draw, sampleNodes } from "./Sampling.ts"
import * as Impact from "./Impact.ts"

export const OneWay = Schema.TaggedStruct("OneWay", {
  deaf: Schema.Array(Schema.String),
  others: Schema.Array(Schema.String)
})
export type OneWay = TypeOf<typeof OneWay>

export const descriptor = ({ deaf, others }: OneWay): Descriptor => ({
  name: "one-way",
  detail: `nothing from ${formatNodes(others)} reaches ${formatNodes(deaf)}`,
  listNodes: () => [`nothing from ${formatAllNodes(others)}`, `reaches ${formatAllNodes(deaf)}`],
  impact: Impact.ofNodes(deaf, "deaf to the others"),
  nodes: [...deaf, ...others],
  inflict: ({ cut }) => {
    const isDeaf = new Set(deaf)
    const isOther = new Set(others)
    return cut((src, dest) => isOther.has(src) && isDeaf.has(dest))
  }
})

/** At most half of the nodes are deaf. */
export const draw: Draw<OneWay> = (random, nodes) => {
  const [deaf, others] = sampleNodes(random, nodes, 1 / 2)
  return OneWay.make({ deaf, others })
}
