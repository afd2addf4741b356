/**
 * Hang: the broker of some nodes is frozen. Their connections look alive, but nothing flows and no ping is answered.
 *
 * If the broker resumes before the nodes' connections time out, all delayed messages arrive. Otherwise the nodes
 * disconnect, and reconnect when the broker is back.
 */
import * as Schema from "effect/Schema"
import { type Descriptor, formatNodes, type TypeOf } from "./Descriptor.ts"
import * as Impact from "./Impact.ts"
import { undoAll } from "./Injector.ts"
import { type Draw, sampleAllOrTargets } from "./Sampling.ts"

export const Hang = Schema.TaggedStruct("Hang", { nodes: Schema.Array(Schema.String) })
export type Hang = TypeOf<typeof Hang>

export const descriptor = ({ nodes }: Hang): Descriptor => ({
  name: "hang",
  detail: `the broker of ${formatNodes(nodes)}`,
  impact: Impact.ofNodes(nodes, "behind a frozen broker"),
  nodes,
  inflict: ({ broker }) => undoAll(nodes.map((node) => broker.hang(node)))
})

export const draw: Draw<Hang> = (random, nodes) => Hang.make({ nodes: sampleAllOrTargets(random, nodes) })
