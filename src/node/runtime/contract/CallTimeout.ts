/** Validates the timeout of a call, or a reply deadline. */
import * as Duration from "effect/Duration"
import { format } from "effect/Formatter"
import * as Option from "effect/Option"

/** Effect would read NaN as zero, also in `{ seconds: NaN }`. */
const hasNaN = (timeout: Duration.Input): boolean => [timeout, ...Object.values(timeout)].some(Number.isNaN)

/** Throws unless `timeout` is a duration. */
export const parseTimeout = (timeout: Duration.Input, name = "the timeout of a call"): Duration.Duration =>
  Option.getOrThrowWith(
    Option.filter(Duration.fromInput(timeout), () => !hasNaN(timeout)),
    () => new TypeError(`${name} is ${format(timeout)}; give a number of ms, or a text such as "2 seconds"`)
  )
