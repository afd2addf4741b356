/**
 * Measures only the time during which this process is running, and not the time for which it is paused. An ordinary
 * timeout also counts a pause. So it would fire as soon as the process resumes, before the process has read the
 * messages that arrived during the pause.
 */
import * as Clock from "effect/Clock"
import * as Effect from "effect/Effect"

/** Running time is counted in sleeps of this length. A pause counts as one such sleep, however long it is. */
const tickMs = 100

/** Distinguishes the time in which the process runs from the time for which it is paused. */
export interface Stopwatch {
  /** Counts running time, and returns when the total has reached `untilMs`. */
  readonly run: (untilMs: number) => Effect.Effect<void>
  readonly runningMs: () => number
  /** The time since the stopwatch was made that has not been counted as running time. */
  readonly pausedMs: () => number
}

/** Makes a stopwatch. */
export const makeStopwatch: Effect.Effect<Stopwatch> = Effect.map(Clock.Clock, (clock) => {
  const startNs = clock.monotonicTimeNanosUnsafe()
  let runningMs = 0
  return {
    run: (untilMs) =>
      Effect.whileLoop({
        while: () => runningMs < untilMs,
        body: () => Effect.sleep(tickMs),
        step: () => (runningMs += tickMs)
      }),
    runningMs: () => runningMs,
    pausedMs: () => Number(clock.monotonicTimeNanosUnsafe() - startNs) / 1e6 - runningMs
  }
})

/** Sleeps for this much running time. */
export const sleep = (durationMs: number): Effect.Effect<void> =>
  Effect.flatMap(makeStopwatch, ({ run }) => run(durationMs))
