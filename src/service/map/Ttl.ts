/**
 * A time to live as people write it.
 */
import * as Schema from "effect/Schema"
import * as Predicate from "effect/Predicate"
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

/**
 * Whether a duration has months or years, as one from Temporal or date-fns can. Effect's `Duration` ignores these
 * fields, so `{ months: 1, days: 1 }` would last one day.
 */
export const hasMonthsOrYears = (ttl: unknown): boolean =>
  Predicate.isObject(ttl) && [ttl["months"], ttl["years"]].some((count) => Number(count ?? 0) !== 0)

/**
 * Refuses an entry with `ttl_ms: 0`, which some clients mean as "never expires", and which Go sends for an unset field.
 * With a version, the entry is from a listing of 0.8.17, which has 0 for a key in its last ms. A batch and `import`
 * skip such an entry.
 */
export const isNotZero = Schema.makeFilter(
  ({ ttl_ms, version }: { readonly ttl_ms?: number; readonly version?: string }) =>
    ttl_ms !== 0 || Boolean(version) || { path: ["ttl_ms"], issue: "must be at least 1; leave it out for no expiry" }
)
