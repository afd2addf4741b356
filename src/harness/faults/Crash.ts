/**
 * Crash: nodes are killed, and restart with what their disks held.
 */
import * as Schema from "effect/Schema"
import { type Descriptor, formatNodes, type TypeOf } from "./Descriptor.ts"
import { type Draw, sampleTargets } from "./Sampling.ts"
import * as Impact from "./Impact.ts"
import { undoAll } from "./Injector.ts"

export const Crash = Schema.TaggedStruct("Crash", { nodes: Schema.Array(Schema.String) })
export type Crash = TypeOf<typeof Crash>

export const descriptor = ({ nodes }: Crash): Descriptor => ({
  name: "crash",
  detail: formatNodes(nodes),
  impact: Impact.ofNodes(nodes, "down"),
  nodes,
  lostMs: 0,
  inflict: ({ crash }) => undoAll(nodes.map((node) => crash(node, true)))
})

export const draw: Draw<Crash> = (random, nodes) => Crash.make({ nodes: sampleTargets(random, nodes) })
