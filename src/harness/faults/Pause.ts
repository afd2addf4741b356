/**
 * A pause: nothing happens at these nodes until they resume. Then they handle all that has waited for them.
 */
import * as Schema from "effect/Schema"
import { type Deed, formatNodes, type Of } from "./Descriptor.ts"
import { type Draw, struck } from "./Sampling.ts"
import * as Impact from "./Impact.ts"
import { all } from "./Injector.ts"

export const Pause = Schema.TaggedStruct("Pause", { nodes: Schema.Array(Schema.String) })
export type Pause = Of<typeof Pause>

export const deed = ({ nodes }: Pause): Deed => ({
  name: "pause",
  detail: formatNodes(nodes),
  matter: Impact.ofNodes(nodes, "paused"),
  nodes,
  inflict: ({ pause }) => all(nodes.map(pause))
})

export const draw: Draw<Pause> = (random, nodes) => Pause.make({ nodes: struck(random, nodes) })
