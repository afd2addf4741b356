/**
 * The readiness of a running node at this moment. After a pause or a suspension, a request may be answered before the node has taken a step.
 */
import * as Clock from "effect/Clock"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Ref from "effect/Ref"
import type * as Scope from "effect/Scope"
import type { Readiness } from "./Readiness.ts"
import { type Running, Self } from "../parts/Self.ts"
import { NodeState, readiness } from "../step/State.ts"

/** Makes the function that reads it. */
export const make: Effect.Effect<() => Readiness, never, NodeState | Scope.Scope | Self> = Effect.gen(function* () {
  const [state, { awake }, clock] = [yield* NodeState, yield* Self, yield* Clock.Clock]
  let nowMs: Running["nowMs"]
  yield* Effect.forkScoped(Effect.map(Deferred.await(awake), (running) => (nowMs = running.nowMs)))
  return () => readiness(Ref.getUnsafe(state), nowMs?.(), clock.currentTimeMillisUnsafe())
})
