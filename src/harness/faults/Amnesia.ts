/**
 * Amnesia: the processes of these nodes end, and others take their places and remember nothing.
 */
import * as Schema from "effect/Schema"
import { type Descriptor, formatNodes, type TypeOf } from "./Descriptor.ts"
import { type Draw, struck } from "./Sampling.ts"
import * as Impact from "./Impact.ts"
import { undoAll } from "./Injector.ts"

export const Amnesia = Schema.TaggedStruct("Amnesia", {
  nodes: Schema.Array(Schema.String),
  /** Whether the nodes have disks. Then nobody knows what they remember. */
  disks: Schema.optionalKey(Schema.Boolean)
})
export type Amnesia = TypeOf<typeof Amnesia>

export const descriptor = ({ disks = false, nodes }: Amnesia): Descriptor => ({
  name: disks ? "kill" : "amnesia",
  detail: formatNodes(nodes),
  impact: Impact.ofNodes(nodes, disks ? "down" : "down and wiped"),
  nodes,
  inflict: ({ crash }) => undoAll(nodes.map((node) => crash(node, false)))
})

export const draw: Draw<Amnesia> = (random, nodes) => Amnesia.make({ nodes: struck(random, nodes) })

/** What Maelstrom calls a kill. */
export const drawKill: Draw<Amnesia> = (random, nodes) => Amnesia.make({ nodes: struck(random, nodes), disks: true })
