/** A standalone node that the tests of one file share. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { layer } from "@effect/vitest"
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Schema from "effect/Schema"
import { type Response, standalone } from "./Sidecar.ts"

/** One node for all tests, each with keys of its own. */
export class Node extends Context.Service<Node, Effect.Success<ReturnType<typeof standalone>>>()("test/http/Node") {}

export const entriesOf = ({ json }: Response) =>
  Schema.decodeUnknownSync(Schema.Array(Schema.Struct({ key: Schema.String, value: Schema.Json })))(json["entries"])

export const keysOf = (response: Response) => entriesOf(response).map(({ key }) => key)

export const shared = layer(Layer.provide(Layer.effect(Node, standalone()), NodeServices.layer), {
  excludeTestServices: true
})
