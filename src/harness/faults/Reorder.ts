/**
 * Reordering: each message between nodes gets a random extra delay of up to `jitter` ms, so later ones can overtake it.
 */
import * as Schema from "effect/Schema"
import { number } from "../../node/text/Words.ts"
import type { Descriptor, TypeOf } from "./Descriptor.ts"
import type { Draw } from "./Sampling.ts"
import * as Impact from "./Impact.ts"

export const Reorder = Schema.TaggedStruct("Reorder", { jitter: Schema.Finite })
export type Reorder = TypeOf<typeof Reorder>

export const descriptor = ({ jitter }: Reorder): Descriptor => ({
  name: "reorder",
  detail: `up to ${number(jitter)} ms late`,
  impact: Impact.ofNetwork("messages", `up to ${number(jitter)} ms late`),
  nodes: [],
  invalidReason: jitter >= 0 ? undefined : `jitter is ${jitter} ms; it must be at least 0`,
  inflict: ({ delay }) => delay(jitter)
})

export const draw: Draw<Reorder> = (_random, _nodes, { latency, reorder_jitter }) =>
  Reorder.make({ jitter: reorder_jitter ?? Math.max(10, 4 * latency) })
