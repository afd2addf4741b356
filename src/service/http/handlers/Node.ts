/**
 * The endpoints on the node itself: members, health, probes, and the description of the API.
 */
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Ref from "effect/Ref"
import * as HttpServerResponse from "effect/http/HttpServerResponse"
import * as HttpApiBuilder from "effect/http-api/HttpApiBuilder"
import { LocalNode } from "../../../node/api/Gossip.ts"
import { isReady } from "../../../node/runtime/Readiness.ts"
import { Self } from "../../../node/runtime/Self.ts"
import { NodeState, readiness } from "../../../node/runtime/State.ts"
import { api } from "../Api.ts"
import * as Problems from "../Problems.ts"

/** `makeDocument` makes the OpenAPI document. */
export const layer = (makeDocument: () => Readonly<Record<string, unknown>>) =>
  HttpApiBuilder.group(
    api,
    "node",
    Effect.fnUntraced(function* (handlers) {
      const [local, state, { awake }] = [yield* LocalNode, yield* NodeState, yield* Self]
      const getReadiness = Effect.map(Ref.get(state), readiness)
      const status = Effect.suspend(() =>
        Deferred.isDoneUnsafe(awake)
          ? Problems.read(local.status)
          : Effect.fail(new Problems.Unavailable({ detail: "this node is starting" }))
      )
      return handlers
        .handle("members", () => Effect.map(status, ({ members, node }) => ({ node, members })))
        .handle("health", () =>
          Effect.map(status, ({ connected, current, keys, lagMs, node, reason, unconfirmed, values }) =>
            HttpServerResponse.jsonUnsafe(
              { node, ready: current, reason, connected, keys, values, unconfirmed, lag_ms: Math.round(lagMs) },
              { status: current ? 200 : 503 }
            )
          )
        )
        .handle("alive", () => Effect.succeed("ok\n"))
        .handle("ready", () =>
          Effect.flatMap(getReadiness, (found) =>
            isReady(found)
              ? Effect.succeed("ok\n")
              : Effect.fail(new Problems.Unavailable({ detail: `${found.reason}` }))
          )
        )
        .handle("openapi", () => Effect.sync(() => HttpServerResponse.jsonUnsafe(makeDocument())))
    })
  )
