/** Log rate limit for skipped lines: the first few in each second are logged individually, the rest as one summary. */

/** The current one-second window. */
export interface LogRateLimit {
  /** When the window began, in ms. */
  readonly sinceMs: number
  /** Warnings logged in this window. */
  readonly loggedCount: number
  /** Warnings suppressed since the last summary. */
  readonly suppressedCount: number
}

/** How many warnings per second are logged individually. */
export const maxPerSecond = 10

/** The state before the first warning. */
export const initial: LogRateLimit = { sinceMs: 0, loggedCount: 0, suppressedCount: 0 }

/** The summary line for the suppressed warnings; empty if there were none. */
export const summary = ({ suppressedCount }: LogRateLimit): ReadonlyArray<string> =>
  suppressedCount === 0
    ? []
    : [`${suppressedCount} more lines were skipped; at most ${maxPerSecond} a second are logged one by one`]

/** Records a warning. Returns the lines to log now, and the next state. */
export const add = (
  limit: LogRateLimit,
  text: string,
  now: number
): readonly [lines: ReadonlyArray<string>, next: LogRateLimit] => {
  // The absolute difference starts a new window if the clock was set back. Otherwise warnings would stay suppressed
  // until the clock had caught up.
  if (Math.abs(now - limit.sinceMs) >= 1000) {
    return [[...summary(limit), text], { sinceMs: now, loggedCount: 1, suppressedCount: 0 }]
  }
  return limit.loggedCount < maxPerSecond
    ? [[text], { ...limit, loggedCount: limit.loggedCount + 1 }]
    : [[], { ...limit, suppressedCount: limit.suppressedCount + 1 }]
}
