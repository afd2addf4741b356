/**
 * Slow: nodes take long over each message from the broker, as under a tight CPU limit, so that a backlog builds up.
 * They still answer their clients at once, from what they have handled so far.
 */
import * as Schema from "effect/Schema"
import { number } from "../../node/text/Words.ts"
import { type Descriptor, formatNodes, invalidDurationReason, type TypeOf } from "./Descriptor.ts"
import * as Impact from "./Impact.ts"
import { undoAll } from "./Injector.ts"
import { type Draw, logUniformInt, sampleTargets } from "./Sampling.ts"

export const Slow = Schema.TaggedStruct("Slow", {
  nodes: Schema.Array(Schema.String),
  /** How many ms a node needs to process one message. */
  each: Schema.Finite
})
export type Slow = TypeOf<typeof Slow>

export const descriptor = ({ each, nodes }: Slow): Descriptor => ({
  name: "slow",
  detail: `${formatNodes(nodes)} at ${number(each)} ms a message`,
  impact: Impact.ofNodes(nodes, "slow"),
  nodes,
  invalidReason: invalidDurationReason("each", each),
  inflict: ({ broker }) => undoAll(nodes.map((node) => broker.throttle(node, each)))
})

export const draw: Draw<Slow> = (random, nodes) =>
  Slow.make({ nodes: sampleTargets(random, nodes), each: logUniformInt(random, 50, 1000) })
