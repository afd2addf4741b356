/**
 * Checks the options of a write at run time, because JavaScript callers have no type checks.
 */
import * as Predicate from "effect/Predicate"
import { isPlain } from "../../node/protocol/JsonCheck.ts"

/**
 * Why a value cannot be the options of a write; undefined if it can. A `Date` or a `Temporal.Duration` has no field
 * `ttl`, so it would count as empty options, and the key would never expire.
 */
export const problemOf = (options: unknown): string | undefined => {
  if (Predicate.isObject(options) && isPlain(options)) return undefined
  return Predicate.isDate(options)
    ? "options: must not be a Date; to let the key expire at a date, pass { ttl: date.getTime() - Date.now() }"
    : 'options: must be a plain object, such as { ttl: "1 hour" } for a put'
}
