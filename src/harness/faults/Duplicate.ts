/**
 * Duplication: a fraction of the messages between nodes is delivered twice.
 */
import * as Schema from "effect/Schema"
import { percent } from "../../node/text/Words.ts"
import { type Descriptor, invalidShareReason, type TypeOf } from "./Descriptor.ts"
import type { Draw } from "./Sampling.ts"
import * as Impact from "./Impact.ts"

/** `share` is the probability that a message is duplicated, from 0 to 1. */
export const Duplicate = Schema.TaggedStruct("Duplicate", { share: Schema.Finite })
export type Duplicate = TypeOf<typeof Duplicate>

export const descriptor = ({ share }: Duplicate): Descriptor => ({
  name: "duplicate",
  detail: `${percent(share)} twice`,
  impact: Impact.ofNetwork(Impact.formatMessageShare(share), "delivered twice"),
  nodes: [],
  invalidReason: invalidShareReason(share),
  inflict: ({ duplicate }) => duplicate(share)
})

export const draw: Draw<Duplicate> = (_random, _nodes, { duplicate_rate }) => Duplicate.make({ share: duplicate_rate })
