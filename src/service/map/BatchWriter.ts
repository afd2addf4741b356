/**
 * Lets code in this process set many keys in one step, as the HTTP server does for `POST /v1/keys`.
 */
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import type { WireBody } from "../../node/protocol/Message.ts"
import { type PutAll, PutAllOk } from "./Messages.ts"

/** For each put, its refusal if it has one. */
export type Refusals = (typeof PutAllOk.Type)["refusals"]

/**
 * Sets distinct keys, and completes when the node has stored them. The puts must be valid by their schema, and the
 * caller must not change their values afterwards.
 */
export type BatchWriter = (puts: PutAll["puts"]) => Effect.Effect<Refusals>

/** The node's writer, which the map's layer provides. As a reference, it stays out of that layer's public type. */
export const BatchWriter = Context.Reference<BatchWriter>("maelstrom-gossip/map/BatchWriter", {
  defaultValue: () => () => Effect.die(new Error("this node has no map"))
})

const decodeReply = Schema.decodeUnknownSync(PutAllOk)

/** Makes the writer of a node from the `ask` of the map's component. */
export const make =
  (ask: (request: PutAll) => Effect.Effect<WireBody | undefined>): BatchWriter =>
  (puts) =>
    Effect.map(ask({ type: "map_put_all", puts }), (reply) => decodeReply(reply).refusals)
