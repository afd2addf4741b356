/**
 * Disconnect: some nodes lose their connection to the broker, and notice it at once. On all nodes together, this
 * simulates a crash of the broker.
 */
import * as Schema from "effect/Schema"
import { type Descriptor, formatNodes, type TypeOf } from "./Descriptor.ts"
import * as Impact from "./Impact.ts"
import { undoAll } from "./Injector.ts"
import { type Draw, sampleAllOrTargets } from "./Sampling.ts"

export const Disconnect = Schema.TaggedStruct("Disconnect", { nodes: Schema.Array(Schema.String) })
export type Disconnect = TypeOf<typeof Disconnect>

export const descriptor = ({ nodes }: Disconnect): Descriptor => ({
  name: "disconnect",
  detail: formatNodes(nodes),
  impact: Impact.ofNodes(nodes, "without a connection"),
  nodes,
  inflict: ({ broker }) => undoAll(nodes.map((node) => broker.disconnect(node)))
})

export const draw: Draw<Disconnect> = (random, nodes) => Disconnect.make({ nodes: sampleAllOrTargets(random, nodes) })
