/**
 * A time to live as people write it.
 */
import * as Durations from "../../node/text/Durations.ts"
import { limits } from "./Messages.ts"

/** What a time to live must be, for errors and help. */
export const expected =
  'a number with a unit, as in 500ms, 30s, 5m, 1h30m, 7d or "1 hour", more than 0 and at most ten years'

/** Parses a text such as `30s`, `1h30m` or `1 hour` into ms; undefined if it is not a valid time to live. */
export const parseMs = (text: string): number | undefined => {
  const ms = Durations.parseMs(text)
  return ms !== undefined && ms <= limits.ttlMs ? ms : undefined
}
