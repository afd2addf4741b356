/**
 * The endpoints on the node itself: members, health, status, probes, and the description of the API.
 */
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import { LocalNode } from "../../../node/api/Gossip.ts"
import * as Status from "../../../node/api/Status.ts"
import { isCurrent, isReady } from "../../../node/runtime/cluster/Readiness.ts"
import { describeRefusal } from "../../../node/runtime/cluster/Availability.ts"
import { Self } from "../../../node/runtime/loop/Self.ts"
import { NodeState } from "../../../node/runtime/step/State.ts"
import { Unavailable } from "../Problems.ts"
import type { Gate } from "../Gate.ts"
import { json, printed, text } from "../Responses.ts"
import type { Handlers } from "../Router.ts"
import * as Texts from "../Texts.ts"

const ok = Effect.succeed(text("ok\n"))

/** Makes the handlers. `makeDocument` makes the OpenAPI document. */
export const make = Effect.fnUntraced(function* ({ getAvailability }: Gate, makeDocument: () => object) {
  const local = yield* LocalNode
  const state = yield* NodeState
  const self = yield* Self
  const document = yield* Effect.cached(
    Effect.sync(() => {
      const parts = [JSON.stringify(makeDocument())]
      return printed(Texts.measure(() => parts))
    })
  )
  const getReadiness = Effect.sync(() => getAvailability().readiness)

  /** These endpoints do not wait for a node that is still replaying its journal. */
  const ifAwake = <A>(call: Effect.Effect<A>): Effect.Effect<A, Unavailable> =>
    Deferred.isDoneUnsafe(self.awake) ? call : Effect.fail(new Unavailable({ detail: "this node is starting" }))

  return {
    members: () => Effect.map(ifAwake(local.status), ({ members, node }) => json({ node, members })),

    health: Effect.fnUntraced(function* () {
      const { connected, keys, lagMs, node, unconfirmed, values } = yield* ifAwake(local.status)
      const { isInitialSyncDone: initial_sync_done, readiness: found } = getAvailability()
      const ready = isReady(found)
      const reason = found.reason === undefined ? {} : { reason: found.reason }
      const counts = { keys, values, unconfirmed, lag_ms: Math.round(lagMs) }
      const body = { node, ready, current: isCurrent(found), ...reason, initial_sync_done, connected, ...counts }
      return json(body, {}, ready ? 200 : 503)
    }),

    status: () =>
      Effect.map(
        ifAwake(
          Effect.flatMap(getReadiness, Status.report).pipe(
            Effect.provideService(NodeState, state),
            Effect.provideService(Self, self)
          )
        ),
        (status) => json(status)
      ),

    alive: () => ok,

    ready: () =>
      Effect.flatMap(getReadiness, (found) =>
        isReady(found) ? ok : Effect.fail(new Unavailable({ detail: `${found.reason}` }))
      ),

    readable: () => {
      const { isReadable, readiness } = getAvailability()
      return isReadable ? ok : Effect.fail(new Unavailable({ detail: describeRefusal(readiness) }))
    },

    openapi: () => document
  } satisfies Handlers<"node">
})
