/**
 * Amnesia: nodes crash and restart with none of their state.
 */
import * as Schema from "effect/Schema"
import { type Descriptor, formatNodes, type TypeOf } from "./Descriptor.ts"
import { type Draw, sampleTargets } from "./Sampling.ts"
import * as Impact from "./Impact.ts"
import { undoAll } from "./Injector.ts"

export const Amnesia = Schema.TaggedStruct("Amnesia", {
  nodes: Schema.Array(Schema.String),
  /** Whether the nodes are executables with real disks. The harness then cannot know what state survives. */
  disks: Schema.optionalKey(Schema.Boolean)
})
export type Amnesia = TypeOf<typeof Amnesia>

export const descriptor = ({ disks = false, nodes }: Amnesia): Descriptor => ({
  name: disks ? "kill" : "amnesia",
  detail: formatNodes(nodes),
  impact: Impact.ofNodes(nodes, disks ? "down" : "down and wiped"),
  nodes,
  lostMs: Infinity,
  inflict: ({ crash }) => undoAll(nodes.map((node) => crash(node, false)))
})

export const draw: Draw<Amnesia> = (random, nodes) => Amnesia.make({ nodes: sampleTargets(random, nodes) })

/** Maelstrom's `kill` fault: SIGKILL and restart, leaving the node's files in place. */
export const drawKill: Draw<Amnesia> = (random, nodes) =>
  Amnesia.make({ nodes: sampleTargets(random, nodes), disks: true })
