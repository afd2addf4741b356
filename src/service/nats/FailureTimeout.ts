/**
 * The failure timeout: for how long a node may send no heartbeats before its peers declare it dead.
 */
import * as Durations from "../../node/text/Durations.ts"
import * as Range from "../../node/text/Range.ts"

/**
 * The default, and also the minimum. With a shorter timeout, a node could be declared dead while it fails over to
 * another NATS server.
 */
export const defaultMs = 4500

/** The timeouts that are allowed, in ms. */
export const range = Range.number(defaultMs, 3_600_000)

/** What a failure timeout must be, for errors and help. */
export const expected = "from 4.5s to 1h, as in 30s"

/**
 * Converts a text such as `30s`, or a number of ms, to a timeout in ms. Returns undefined if the timeout is invalid or
 * out of range.
 */
export const parseMs = (timeout: number | string): number | undefined => {
  const ms = typeof timeout === "string" ? (Durations.parseMs(timeout) ?? NaN) : Math.ceil(timeout)
  return ms >= range.minimum && ms <= range.maximum ? ms : undefined
}
