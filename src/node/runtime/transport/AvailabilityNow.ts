/**
 * The availability of a running node at this moment. After a pause or a suspension, a request may be answered before
 * the node has taken a step.
 */
import * as Clock from "effect/Clock"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Ref from "effect/Ref"
import type * as Scope from "effect/Scope"
import * as Stream from "effect/Stream"
import type { Availability } from "../step/Availability.ts"
import { changesOf, type Running, Self } from "../parts/Self.ts"
import { availability, NodeState, type State } from "../step/State.ts"

/** Makes the function that reads it. */
export const make: Effect.Effect<() => Availability, never, NodeState | Scope.Scope | Self> = Effect.gen(function* () {
  const [state, { awake }, clock] = [yield* NodeState, yield* Self, yield* Clock.Clock]
  let nowMs: Running["nowMs"]
  yield* Effect.forkScoped(Effect.map(Deferred.await(awake), (running) => (nowMs = running.nowMs)))
  return () => availability(Ref.getUnsafe(state), nowMs?.(), clock.currentTimeMillisUnsafe())
})

/** Waits until it satisfies a condition. */
export const until = (
  self: Self["Service"],
  state: Ref.Ref<State>,
  holds: (found: Availability) => boolean
): Effect.Effect<void> =>
  Stream.runDrain(Stream.takeUntil(changesOf(self), () => holds(availability(Ref.getUnsafe(state)))))
