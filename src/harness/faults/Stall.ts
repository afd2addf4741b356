/**
 * Stall: the routes between the broker's servers carry nothing, but stay connected. When the fault ends they deliver
 * all that they have held.
 */
import * as Schema from "effect/Schema"
import type { Descriptor, TypeOf } from "./Descriptor.ts"
import * as Partition from "./Partition.ts"
import { type Draw, sampleNodes } from "./Sampling.ts"

export const Stall = Schema.TaggedStruct("Stall", { groups: Schema.Array(Schema.Array(Schema.String)) })
export type Stall = TypeOf<typeof Stall>

export const descriptor = ({ groups }: Stall): Descriptor => ({
  ...Partition.descriptor(Partition.Partition.make({ groups })),
  name: "stall",
  inflict: ({ broker }) => broker.hold(Partition.cutBetween(groups))
})

export const draw: Draw<Stall> = (random, nodes) =>
  Stall.make({ groups: sampleNodes(random, nodes, 1 / 2).filter((group) => group.length > 0) })
