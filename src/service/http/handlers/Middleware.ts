/**
 * What the endpoints of the map and the set share: the errors of invalid requests, and the wait for a node that has just started.
 */
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Layer from "effect/Layer"
import * as Ref from "effect/Ref"
import { HttpServerRequest } from "effect/http/HttpServerRequest"
import * as HttpServerResponse from "effect/http/HttpServerResponse"
import * as HttpApiMiddleware from "effect/http-api/HttpApiMiddleware"
import * as Issue from "../../../node/protocol/Issue.ts"
import * as Journal from "../../../node/runtime/Journal.ts"
import { isCurrent } from "../../../node/runtime/Readiness.ts"
import { Self } from "../../../node/runtime/Self.ts"
import { NodeState, readiness } from "../../../node/runtime/State.ts"
import * as Startup from "../../Startup.ts"
import { CatchUp, Checks } from "../Api.ts"
import { isRead } from "../Conditions.ts"
import { limits } from "../Limits.ts"
import * as Problems from "../Problems.ts"
import * as Deferred from "effect/Deferred"

/** Effect's own answer to a request that does not decode has no body. */
const checks = HttpApiMiddleware.layerSchemaErrorTransform(Checks, ({ cause }) =>
  Effect.fail(new Problems.BadRequest({ detail: Issue.format(cause.issue) }))
)

/** A node with a journal answers from it after this long without a connection, or without room. */
const stuckTimeoutMs = 1000

const catchUp = Layer.effect(
  CatchUp,
  Effect.gen(function* () {
    const [state, { awake }] = [yield* NodeState, yield* Self]
    const hasJournal = (yield* Journal.Journal) !== Journal.none
    const timeouts = hasJournal ? { disconnected: stuckTimeoutMs, "out-of-memory": stuckTimeoutMs } : {}
    const readable = yield* Effect.forkScoped(Startup.awaitReadyOrStuck(timeouts))
    const isReadable = (): boolean => readable.pollUnsafe() !== undefined
    // Reading the journal does not count as waiting.
    const waited = yield* Effect.forkScoped(
      Effect.andThen(Deferred.await(awake), Effect.timeoutOption(Fiber.await(readable), limits.catchUpWaitMs))
    )
    return Effect.fnUntraced(function* (handler) {
      if (!isReadable()) yield* Fiber.await(waited)
      const found = readiness(yield* Ref.get(state))
      if (!isReadable() && isRead((yield* HttpServerRequest).method)) {
        return yield* new Problems.Unavailable({
          detail: `this node has not caught up with its cluster yet (${found.reason})`
        })
      }
      return HttpServerResponse.setHeader(yield* handler, "gossip-current", String(isCurrent(found)))
    })
  })
)

/** The middleware that the API declares. */
export const layer = Layer.merge(checks, catchUp)
