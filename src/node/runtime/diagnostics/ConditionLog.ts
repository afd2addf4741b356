/**
 * Logs a **condition**: a fault that lasts for a while, such as a lost connection or a stalled disk. A log that shows
 * the warning also shows the end of the condition, so that its last line on the matter is true.
 */
import * as Effect from "effect/Effect"
import * as LogLevel from "effect/LogLevel"

/**
 * Logs the end of a condition of which the log has warned. The line has the level Info. But if the log shows only
 * warnings, as the log of `join` does, the line is a warning too.
 */
export const logEnd = (text: string): Effect.Effect<void> =>
  Effect.flatMap(LogLevel.isEnabled("Info"), (isShown) => (isShown ? Effect.logInfo(text) : Effect.logWarning(text)))

/** How a warning is logged, and how often while its condition lasts. */
export interface Options {
  /** Default: `Warn`. */
  readonly level?: LogLevel.Severity
  /** The least time since the last warning, unless the condition has ended in between. Default: 0. */
  readonly intervalMs?: number
  /** The kind of the warning, such as its reason. Each kind is logged once until the condition ends. Default: none. */
  readonly oncePer?: unknown
}

/** The log of one condition. */
export interface ConditionLog {
  /** Warns that the condition holds. */
  readonly warn: (text: string, options?: Options) => Effect.Effect<void>
  /** Whether there has been a warning since the last end. */
  readonly holds: () => boolean
  /** Logs that the condition is over, if there has been a warning since its last end. */
  readonly end: (text: string) => Effect.Effect<void>
}

/** Makes the log of a condition that does not hold yet. */
export const make = (): ConditionLog => {
  let lastMs: number | undefined
  const kinds = new Set<unknown>()
  return {
    warn: (text, { intervalMs = 0, level = "Warn", oncePer } = {}) =>
      Effect.clockWith((clock) => {
        const nowMs = Number(clock.monotonicTimeNanosUnsafe()) / 1e6
        if (kinds.has(oncePer) || nowMs - (lastMs ?? -Infinity) < intervalMs) return Effect.void
        if (oncePer !== undefined) kinds.add(oncePer)
        lastMs = nowMs
        return Effect.logWithLevel(level)(text)
      }),
    holds: () => lastMs !== undefined,
    end: (text) =>
      Effect.suspend(() => {
        if (lastMs === undefined) return Effect.void
        lastMs = undefined
        kinds.clear()
        return logEnd(text)
      })
  }
}
