/**
 * Message loss: a fraction of the messages between nodes is dropped.
 */
import * as Schema from "effect/Schema"
import { percent } from "../../node/text/Words.ts"
import { type Descriptor, invalidShareReason, type TypeOf } from "./Descriptor.ts"
import type { Draw } from "./Sampling.ts"
import * as Impact from "./Impact.ts"

/** `share` is the probability that a message is lost, from 0 to 1. */
export const Loss = Schema.TaggedStruct("Loss", { share: Schema.Finite })
export type Loss = TypeOf<typeof Loss>

export const descriptor = ({ share }: Loss): Descriptor => ({
  name: "loss",
  detail: `${percent(share)} lost`,
  impact: Impact.ofNetwork(Impact.formatMessageShare(share), "lost"),
  nodes: [],
  invalidReason: invalidShareReason(share),
  inflict: ({ lose }) => lose(share)
})

export const draw: Draw<Loss> = (_random, _nodes, { loss_rate }) => Loss.make({ share: loss_rate })
