/**
 * A node's one timer: it sleeps until the state's `alarm`, and then ticks.
 */
import * as Clock from "effect/Clock"
import * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import * as FiberHandle from "effect/FiberHandle"
import * as Ref from "effect/Ref"
import type * as Scope from "effect/Scope"
import { NodeState } from "./State.ts"

/** Ticks for as long as the state has an alarm. */
export interface Timer {
  /** Reads the alarm again. It is needed when a step has made the alarm earlier. */
  readonly restart: Effect.Effect<void>
  readonly stop: Effect.Effect<void>
}

/** Makes a timer. It may wake a fraction of a ms early, so `tick` is told the time of the alarm. */
export const make = Effect.fnUntraced(function* (
  nowMs: () => number,
  tick: (alarmMs: number) => Effect.Effect<void>
): Effect.fn.Return<Timer, never, NodeState | Scope.Scope> {
  const state = yield* NodeState
  const clock = yield* Clock.Clock
  const sleeper = yield* FiberHandle.make<void, never>()
  const run: Effect.Effect<void> = Effect.flatMap(Ref.get(state), ({ alarm }) =>
    alarm === Infinity
      ? Effect.void
      : clock.sleep(Duration.millis(Math.max(0, alarm - nowMs()))).pipe(
          Effect.flatMap(() => tick(alarm)),
          Effect.andThen(run)
        )
  )
  return {
    restart: Effect.asVoid(FiberHandle.run(sleeper, run, { startImmediately: true })),
    stop: FiberHandle.clear(sleeper)
  }
})
