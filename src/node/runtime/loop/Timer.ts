/** A node's one timer: it sleeps until the next tick (`State.alarm`), and then fires. */
import * as Clock from "effect/Clock"
import * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import * as FiberHandle from "effect/FiberHandle"
import * as Ref from "effect/Ref"
import type * as Scope from "effect/Scope"
import { NodeState } from "../step/State.ts"
import type { Stepper } from "./Stepper.ts"

/** A timer that keeps firing as long as the state has a next tick. */
export interface Timer {
  /** Rereads the time of the next tick. Call it when a step has moved that time earlier. */
  readonly restart: Effect.Effect<void>
  /** Stops the timer until `resume`. Meanwhile, `restart` does nothing. */
  readonly stop: Effect.Effect<void>
  /** Starts a stopped timer again. A tick that fell due in the meantime comes at once. */
  readonly resume: Effect.Effect<void>
}

/**
 * Makes a timer. The timer may fire a fraction of a ms early, so it passes `tick` the scheduled time, not the actual
 * time.
 */
export const make = Effect.fnUntraced(function* (
  { nowMs, supervise }: Stepper,
  tick: (tickAtMs: number) => Effect.Effect<void>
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
  const start = Effect.asVoid(FiberHandle.run(sleeper, supervise(run), { startImmediately: true }))
  let isStopped = false
  return {
    restart: Effect.suspend(() => (isStopped ? Effect.void : start)),
    stop: Effect.suspend(() => {
      isStopped = true
      return FiberHandle.clear(sleeper)
    }),
    resume: Effect.suspend(() => {
      isStopped = false
      return start
    })
  }
})
