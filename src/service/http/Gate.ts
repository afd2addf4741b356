/**
 * Holds or refuses requests while a node is starting. Requests wait during the grace period, in which the node tries to
 * catch up. Until the initial sync is done, lists, removals by prefix and missing keys get 503, because the node's
 * data is incomplete.
 */
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import type * as Scope from "effect/Scope"
import { Self } from "../../node/runtime/loop/Self.ts"
import { type Availability, describeRefusal } from "../../node/runtime/cluster/Availability.ts"
import { NodeState } from "../../node/runtime/step/State.ts"
import * as AvailabilityNow from "../../node/runtime/loop/AvailabilityNow.ts"
import { type Problem, Unavailable } from "./Problems.ts"
import type { Response } from "./Responses.ts"
import type { Route } from "./Router.ts"

type Answer = Effect.Effect<Response, Problem, Scope.Scope>

/** The routes whose result depends on which keys or values do not exist. */
const needsAllData = new Set(["list", "removePrefix", "read"])

/** The gate of a node. */
export interface Gate {
  readonly getAvailability: () => Availability
  /** Waits until the node is readable, however long that takes. */
  readonly awaitReadable: Effect.Effect<void>
  /** Answers a request to a node that is not readable. */
  readonly pass: (route: Route, handle: () => Answer) => Answer
}

/** Makes the gate of the local node. */
export const make: Effect.Effect<Gate, never, NodeState | Scope.Scope | Self> = Effect.gen(function* () {
  const self = yield* Self
  const state = yield* NodeState
  const getAvailability = yield* AvailabilityNow.make
  const awaitGrace = AvailabilityNow.until(self, state, ({ graceSinceMs }) => graceSinceMs === undefined)
  const firstGrace = yield* Effect.forkScoped(awaitGrace)
  return {
    getAvailability,
    awaitReadable: AvailabilityNow.until(self, state, ({ isReadable }) => isReadable),
    pass: Effect.fnUntraced(function* ({ method, name }, handle) {
      // Writes wait only for the first grace period, so a node that has begun to accept writes never holds them again.
      yield* method === "GET" ? awaitGrace : Fiber.await(firstGrace)
      const { isInitialSyncDone, readiness } = getAvailability()
      if (isInitialSyncDone) return yield* handle()
      const unavailable = new Unavailable({ detail: describeRefusal(readiness) })
      if (needsAllData.has(name)) return yield* unavailable
      const response = yield* Effect.catchTag(handle(), "NotFound", () => unavailable)
      return response.status === 404 ? yield* unavailable : response
    })
  }
})
