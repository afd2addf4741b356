import { Effect, Equal, Layer, Schema } from "effect"
import { Gossip } from "maelstrom-gossip/gossip/Gossip"
import * as Handler from "maelstrom-gossip/node/Handler"
import * as Message from "maelstrom-gossip/protocol/Message"

export const Has = Handler.layer({
  request: Message.body("has", { message: Schema.Json }),
  sends: [Message.body("has_ok", { found: Schema.Boolean })],
  handle: Effect.fn(function* ({ message }, { reply }) {
    const gossip = yield* Gossip
    const values = yield* gossip.known
    return [reply({ type: "has_ok", found: values.some((value) => Equal.equals(value, message)) })]
  })
})

export const parts = Layer.provideMerge(Has, Gossip.layer)
