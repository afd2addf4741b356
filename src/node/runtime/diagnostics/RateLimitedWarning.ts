/**
 * A warning whose cause can recur with every request or message, and that would otherwise flood the log.
 */
import * as Clock from "effect/Clock"
import * as Effect from "effect/Effect"

/** Makes a function that logs a warning, unless it has logged one within the last `intervalMs`. */
export const make = Effect.fnUntraced(function* (
  intervalMs: number
): Effect.fn.Return<(text: string) => Effect.Effect<void>> {
  const clock = yield* Clock.Clock
  let warnedMs = -Infinity
  return (text) =>
    Effect.suspend(() => {
      const nowMs = Number(clock.monotonicTimeNanosUnsafe()) / 1e6
      if (nowMs - warnedMs < intervalMs) return Effect.void
      warnedMs = nowMs
      return Effect.logWarning(text)
    })
})
