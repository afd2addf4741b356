/**
 * Low payload: the broker of some nodes has a smaller `max_payload`. These nodes are notified of the new limit. Larger
 * messages from or to them are dropped.
 */
import * as Schema from "effect/Schema"
import { number } from "../../node/text/Words.ts"
import { type Descriptor, formatNodes, type TypeOf } from "./Descriptor.ts"
import * as Impact from "./Impact.ts"
import { undoAll } from "./Injector.ts"
import { type Draw, logUniformInt, sampleAllOrTargets } from "./Sampling.ts"

export const LowPayload = Schema.TaggedStruct("LowPayload", {
  nodes: Schema.Array(Schema.String),
  /** The size of the largest message. */
  bytes: Schema.Finite
})
export type LowPayload = TypeOf<typeof LowPayload>

/**
 * The lowest limit allowed. The protocol's own messages need this many bytes, however small the clients' values are.
 */
const minBytes = 1024

export const descriptor = ({ bytes, nodes }: LowPayload): Descriptor => ({
  name: "low-payload",
  detail: `${formatNodes(nodes)} limited to messages of ${number(bytes)} bytes`,
  impact: Impact.ofNodes(nodes, "limited to small messages"),
  nodes,
  invalidReason: bytes >= minBytes ? undefined : `bytes is ${bytes}; it must be at least ${minBytes}`,
  inflict: ({ broker }) => undoAll(nodes.map((node) => broker.limitPayload(node, bytes)))
})

/** The limit is so low that a pull of a few dozen keys takes many responses. */
export const draw: Draw<LowPayload> = (random, nodes) =>
  LowPayload.make({ nodes: sampleAllOrTargets(random, nodes), bytes: logUniformInt(random, minBytes, 4 * minBytes) })
