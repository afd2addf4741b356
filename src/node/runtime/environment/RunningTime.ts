/**
 * Time in which this process runs. A timeout by the clock would also count a pause, and fire before the process has read what came meanwhile.
 */
import * as Clock from "effect/Clock"
import * as Effect from "effect/Effect"

/** A pause counts as one tick, however long it is. */
const tickMs = 100

/** Tells running time from pauses. */
export interface Stopwatch {
  /** Counts running time, and returns when it has reached this much. */
  readonly run: (untilMs: number) => Effect.Effect<void>
  readonly runningMs: () => number
  /** The rest of the time since the stopwatch was made. */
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
