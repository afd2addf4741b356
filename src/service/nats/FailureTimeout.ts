/**
 * For how long a node may be silent before its peers give it up.
 */
import * as Durations from "../../node/text/Durations.ts"
import * as Range from "../../node/text/Range.ts"

/** A shorter one would not outlast a failover to another server. */
export const defaultMs = 4500

/** The timeouts that are allowed, in ms. */
export const range = Range.number(defaultMs, 3_600_000)

/** What a failure timeout must be, for errors and help. */
export const expected = "from 4.5s to 1h, as in 30s"

/** The timeout that a text or a number of ms means; undefined if that is not allowed. */
export const parseMs = (timeout: number | string): number | undefined => {
  const ms = typeof timeout === "string" ? (Durations.parseMs(timeout) ?? NaN) : Math.ceil(timeout)
  return ms >= range.minimum && ms <= range.maximum ? ms : undefined
}
