/**
 * Pause: nodes are frozen, as by SIGSTOP. When they resume, they handle the messages and timers that have queued up.
 */
import * as Schema from "effect/Schema"
import { type Descriptor, formatNodes, type TypeOf } from "./Descriptor.ts"
import { type Draw, sampleTargets } from "./Sampling.ts"
import * as Impact from "./Impact.ts"
import { undoAll } from "./Injector.ts"

export const Pause = Schema.TaggedStruct("Pause", { nodes: Schema.Array(Schema.String) })
export type Pause = TypeOf<typeof Pause>

export const descriptor = ({ nodes }: Pause): Descriptor => ({
  name: "pause",
  detail: formatNodes(nodes),
  impact: Impact.ofNodes(nodes, "paused"),
  nodes,
  inflict: ({ pause }) => undoAll(nodes.map(pause))
})

export const draw: Draw<Pause> = (random, nodes) => Pause.make({ nodes: sampleTargets(random, nodes) })
