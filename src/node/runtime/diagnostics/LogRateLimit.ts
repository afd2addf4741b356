/** Log rate limit for skipped lines: the first few in each second are logged individually, the rest as one summary. */

/** The current one-second window. The field names are public, as part of `State.complaints`. */
export interface LogRateLimit {
  /** When the window began, in ms. */
  readonly since: number
  /** Warnings logged in this window. */
  readonly told: number
  /** Warnings suppressed since the last summary. */
  readonly untold: number
}

/** How many warnings per second are logged individually. */
export const maxPerSecond = 10

/** The state before the first warning. */
export const initial: LogRateLimit = { since: 0, told: 0, untold: 0 }

/** The summary line for the suppressed warnings; empty if there were none. */
export const summary = ({ untold }: LogRateLimit): ReadonlyArray<string> =>
  untold === 0 ? [] : [`${untold} more lines were skipped; at most ${maxPerSecond} a second are logged one by one`]

/** Records a warning. Returns the lines to log now, and the next state. */
export const add = (
  limit: LogRateLimit,
  text: string,
  now: number
): readonly [lines: ReadonlyArray<string>, next: LogRateLimit] => {
  // The absolute difference starts a new window if the clock was set back. Otherwise warnings would stay suppressed
  // until the clock had caught up.
  if (Math.abs(now - limit.since) >= 1000) {
    return [[...summary(limit), text], { since: now, told: 1, untold: 0 }]
  }
  return limit.told < maxPerSecond
    ? [[text], { ...limit, told: limit.told + 1 }]
    : [[], { ...limit, untold: limit.untold + 1 }]
}
