/**
 * Low memory: lowers the map's memory limit (`--max-memory-mb`) on some or all nodes. A map that is over the new limit
 * keeps its data, but refuses writes that need more memory.
 */
import * as Schema from "effect/Schema"
import { number } from "../../node/text/Words.ts"
import { type Descriptor, formatNodes, type TypeOf } from "./Descriptor.ts"
import * as Impact from "./Impact.ts"
import { undoAll } from "./Injector.ts"
import { type Draw, logUniformInt, sampleAllOrTargets } from "./Sampling.ts"

export const LowMemory = Schema.TaggedStruct("LowMemory", {
  nodes: Schema.Array(Schema.String),
  /** How much of the heap a map may take. */
  bytes: Schema.Finite
})
export type LowMemory = TypeOf<typeof LowMemory>

export const descriptor = ({ bytes, nodes }: LowMemory): Descriptor => ({
  name: "low-memory",
  detail: `${formatNodes(nodes)} limited to ${number(bytes)} bytes`,
  impact: Impact.ofNodes(nodes, "short of memory"),
  nodes,
  invalidReason: bytes > 0 ? undefined : `bytes is ${bytes}; it must be above 0`,
  inflict: ({ limitMemory }) => undoAll(nodes.map((node) => limitMemory(node, bytes)))
})

/** The limit ranges from the size of a few keys to the size of the whole map in a busy run. */
export const draw: Draw<LowMemory> = (random, nodes) =>
  LowMemory.make({ nodes: sampleAllOrTargets(random, nodes), bytes: logUniformInt(random, 1000, 32_000) })
