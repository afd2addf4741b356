/** Validates the timeout of a call. */
import * as Duration from "effect/Duration"
import * as Option from "effect/Option"

/** Throws unless `timeout` is a duration. Effect would read NaN as zero. */
export const parseTimeout = (timeout: Duration.Input): Duration.Duration =>
  Option.getOrThrowWith(
    Option.filter(Duration.fromInput(timeout), () => !Number.isNaN(timeout)),
    () =>
      new TypeError(`the timeout of a call is ${String(timeout)}; give a number of ms, or a text such as "2 seconds"`)
  )
