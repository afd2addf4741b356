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

/** The map's registered component. `ask` is a method, so that it may take a request that is not on the wire. */
interface Handle {
  ask(request: { readonly type: string }): Effect.Effect<WireBody | undefined>
}

const decodeReply = Schema.decodeUnknownSync(PutAllOk)

/** Makes the writer of a node. */
export const make =
  (handle: Handle): BatchWriter =>
  (puts) => {
    const request: PutAll = { type: "map_put_all", puts }
    return Effect.map(handle.ask(request), (reply) => decodeReply(reply).refusals)
  }
