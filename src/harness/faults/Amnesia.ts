/**
 * Amnesia: the processes of these nodes end, and others take their places and remember nothing.
 */
import * as Schema from "effect/Schema"
import { type Deed, formatNodes, type Of } from "./Descriptor.ts"
import { type Draw, struck } from "./Sampling.ts"
import * as Impact from "./Impact.ts"
import { all } from "./Injector.ts"

export const Amnesia = Schema.TaggedStruct("Amnesia", {
  nodes: Schema.Array(Schema.String),
  /** Whether the nodes have disks. Then nobody knows what they remember. */
  disks: Schema.optionalKey(Schema.Boolean)
})
export type Amnesia = Of<typeof Amnesia>

export const deed = ({ disks = false, nodes }: Amnesia): Deed => ({
  name: disks ? "kill" : "amnesia",
  detail: formatNodes(nodes),
  matter: Impact.ofNodes(nodes, disks ? "down" : "down and wiped"),
  nodes,
  inflict: ({ crash }) => all(nodes.map((node) => crash(node, false)))
})

export const draw: Draw<Amnesia> = (random, nodes) => Amnesia.make({ nodes: struck(random, nodes) })

/** What Maelstrom calls a kill. */
export const drawKill: Draw<Amnesia> = (random, nodes) => Amnesia.make({ nodes: struck(random, nodes), disks: true })
