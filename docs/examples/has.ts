import { Effect, Layer, Schema } from "effect"
import { Gossip, LocalNode } from "maelstrom-gossip/gossip/Gossip"
import * as Handler from "maelstrom-gossip/node/Handler"
import * as Message from "maelstrom-gossip/protocol/Message"

export const Has = Handler.layer({
  request: Message.body("has", { message: Schema.Json }),
  sends: [Message.body("has_ok", { found: Schema.Boolean })],
  handle: Effect.fn(function* ({ message }, { reply }) {
    const node = yield* LocalNode
    return [reply({ type: "has_ok", found: yield* node.has(message) })]
  })
})

export const parts = Layer.provideMerge(Has, Gossip.layer)
