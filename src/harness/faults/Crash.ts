/**
 * A crash: the processes of these nodes end, and others take their places and know what was on the disks.
 */
import * as Schema from "effect/Schema"
import { type Deed, formatNodes, type Of } from "./Descriptor.ts"
import { type Draw, struck } from "./Sampling.ts"
import * as Impact from "./Impact.ts"
import { all } from "./Injector.ts"

export const Crash = Schema.TaggedStruct("Crash", { nodes: Schema.Array(Schema.String) })
export type Crash = Of<typeof Crash>

export const deed = ({ nodes }: Crash): Deed => ({
  name: "crash",
  detail: formatNodes(nodes),
  matter: Impact.ofNodes(nodes, "down"),
  nodes,
  inflict: ({ crash }) => all(nodes.map((node) => crash(node, true)))
})

export const draw: Draw<Crash> = (random, nodes) => Crash.make({ nodes: struck(random, nodes) })
