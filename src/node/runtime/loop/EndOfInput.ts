/** How a node ends: it waits for its handlers, then for its components' pending calls, and takes its last step. */
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Lifecycle from "../setup/Lifecycle.ts"
import type { Dispatcher } from "./Dispatcher.ts"

/** At the end of the input, the timer first runs for this long. Each further run is twice as long. */
const firstRunMs = 2000

/**
 * The pause after a run of the timer: 2, 4, 16, 64 s and so on. Pauses must outgrow the runs, because ticks may queue
 * calls faster than those calls return.
 */
const pauseAfterMs = (runMs: number): number => runMs * Math.max(1, runMs / (2 * firstRunMs))

/** Whether the pending calls return within this time. Waits no longer than that. */
const awaitCallsFor = ({ tasks }: Dispatcher, ms: number): Effect.Effect<boolean> =>
  Effect.map(Effect.timeoutOption(tasks.awaitEmpty, ms), Option.isSome)

/**
 * Waits for the pending calls, and leaves the timer stopped. Some components end their calls only with ticks: they
 * retry until a deadline. Others end them only without ticks: they call at every tick. So the timer runs and pauses in
 * turn, for ever longer phases.
 */
const awaitCallsWithTicks = Effect.fnUntraced(function* (dispatcher: Dispatcher): Effect.fn.Return<void> {
  for (let runMs = firstRunMs; ; runMs *= 2) {
    yield* awaitCallsFor(dispatcher, runMs)
    yield* dispatcher.timer.stop
    // Even if all calls had returned, a last tick may have made another.
    if (yield* awaitCallsFor(dispatcher, pauseAfterMs(runMs))) return
    yield* dispatcher.timer.resume
  }
})

// The timer runs at least until the handlers have ended, because a handler may be waiting for a tick. The wait for the
// calls is also for the messages of the last ticks, which may still be waiting for the fsync.
const endAfter = ({ dispatch, tasks }: Dispatcher, awaitCalls: Effect.Effect<void>): Effect.Effect<void> =>
  tasks.awaitHandlers.pipe(Effect.andThen(awaitCalls), Effect.andThen(dispatch({ _tag: "Ended" })))

/** Ends a node whose input has ended. */
export const finish = (dispatcher: Dispatcher): Effect.Effect<void> =>
  Effect.andThen(Lifecycle.beginStop, endAfter(dispatcher, awaitCallsWithTicks(dispatcher)))

/**
 * Like {@link finish}, but no tick comes during the wait for the calls. It is for a graceful shutdown, whose short
 * grace period the calls of further ticks would outlast.
 */
export const finishWithoutTicks = (dispatcher: Dispatcher): Effect.Effect<void> =>
  endAfter(dispatcher, Effect.andThen(dispatcher.timer.stop, dispatcher.tasks.awaitEmpty))
