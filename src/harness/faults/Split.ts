/**
 * Split: the servers of the broker lose their routes to each other. Each still answers pings, and serves its own group
 * of nodes.
 *
 * Unlike in a partition, a server knows which subscribers it can reach. So a node that is alone on its server gets a
 * "no responders" notice for its requests.
 */
import * as Schema from "effect/Schema"
import type { Descriptor, TypeOf } from "./Descriptor.ts"
import * as Partition from "./Partition.ts"
import { type Draw, sampleNodes } from "./Sampling.ts"

export const Split = Schema.TaggedStruct("Split", { groups: Schema.Array(Schema.Array(Schema.String)) })
export type Split = TypeOf<typeof Split>

export const descriptor = ({ groups }: Split): Descriptor => ({
  ...Partition.descriptor(Partition.Partition.make({ groups })),
  name: "split",
  inflict: ({ broker }) => broker.split(Partition.cutBetween(groups))
})

export const draw: Draw<Split> = (random, nodes) =>
  Split.make({ groups: sampleNodes(random, nodes, 1 / 2).filter((group) => group.length > 0) })
