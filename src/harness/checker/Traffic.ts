/**
 * Counts the messages of a run, and their bytes.
 */
import type { Transmission } from "../history/History.ts"

/**
 * Message statistics for one class of traffic.
 *
 * @category models
 * @since 0.1.0
 */
export interface Traffic {
  readonly msg_count: number
  /** The total size of the messages as lines of JSON, including line feeds. */
  readonly bytes: number
  /** Messages per client request, including the final requests. */
  readonly msgs_per_op: number
}

/** Counts these messages, for a run with `ops` requests. */
export const traffic = (transmissions: ReadonlyArray<Transmission>, ops: number): Traffic => {
  let bytes = 0
  for (const transmission of transmissions) bytes += transmission.bytes
  return { msg_count: transmissions.length, bytes, msgs_per_op: ops === 0 ? 0 : transmissions.length / ops }
}
