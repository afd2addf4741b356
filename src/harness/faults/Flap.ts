/**
 * Flap: the links of some nodes break, come back, and break again once they have carried some bytes to the node.
 *
 * A node that has reconnected pulls what it has missed, so the next break tends to hit the middle of that transfer.
 */
import * as Schema from "effect/Schema"
import { number } from "../../node/text/Words.ts"
import { type Descriptor, formatNodes, invalidDurationReason, type TypeOf } from "./Descriptor.ts"
import * as Impact from "./Impact.ts"
import { undoAll } from "./Injector.ts"
import { type Draw, logUniformInt, randomInt, sampleTargets } from "./Sampling.ts"

export const Flap = Schema.TaggedStruct("Flap", {
  nodes: Schema.Array(Schema.String),
  /**
   * How many bytes the node can receive from its peers before the connection breaks. The message that exceeds the limit
   * is lost.
   */
  bytes: Schema.Finite,
  /** For how many ms the link stays down each time. */
  down: Schema.Finite
})
export type Flap = TypeOf<typeof Flap>

const invalidReasonOf = ({ bytes, down }: Flap): string | undefined =>
  bytes >= 0 ? invalidDurationReason("down", down) : `bytes is ${bytes}; it must be at least 0`

export const descriptor = (flap: Flap): Descriptor => ({
  name: "flap",
  detail: `${formatNodes(flap.nodes)} down for ${number(flap.down)} ms after every ${number(flap.bytes)} bytes`,
  impact: Impact.ofNodes(flap.nodes, "on a link that keeps breaking"),
  nodes: flap.nodes,
  invalidReason: invalidReasonOf(flap),
  inflict: ({ broker }) => undoAll(flap.nodes.map((node) => broker.flap(node, flap.bytes, flap.down)))
})

/** `bytes` ranges from the size of one short message to the size of several pull responses. */
export const draw: Draw<Flap> = (random, nodes, { nemesis_interval }) =>
  Flap.make({
    nodes: sampleTargets(random, nodes),
    bytes: logUniformInt(random, 1000, 16_000),
    down: 1 + randomInt(random, nemesis_interval / 2)
  })
