/**
 * Tells a client that reads slowly from one that has stopped reading.
 *
 * A connection is stalled while it has bytes to send and the kernel accepts none. That is all that the node can see,
 * and it is coarse: the connection of a slow client is stalled for minutes at a time (see `limits.sendTimeoutMs`).
 */
import type { Socket } from "node:net"
import { limits } from "./Limits.ts"
import type { Reason } from "./ResetLog.ts"

/** A client's connection, as seen by the code that evicts slow clients. */
export interface Client {
  /** For how long the connection has been stalled; 0 if it is not. */
  readonly stalledMs: () => number
  /** Resets the connection, and logs why. */
  readonly reset: (reason: Reason) => void
}

/** Ticks are counted instead of time, so that a pause of this process is not held against a client. */
export const tickMs = 1000

/** Measures the stalls of one socket. */
export interface Timer {
  /** Call it every {@link tickMs}. */
  readonly tick: () => void
  readonly stalledMs: () => number
}

/** Makes a timer. Node's own socket timeout would not do: it cannot be read, and any byte from the client renews it. */
export const makeTimer = (socket: Pick<Socket, "bytesWritten" | "writableLength">): Timer => {
  let stalledMs = 0
  /** How much the kernel had accepted at the last tick; undefined if there was nothing more to send. */
  let acceptedBytes: number | undefined
  return {
    stalledMs: () => stalledMs,
    tick: () => {
      const before = acceptedBytes
      acceptedBytes = socket.writableLength === 0 ? undefined : socket.bytesWritten - socket.writableLength
      stalledMs = before !== undefined && before === acceptedBytes ? stalledMs + tickMs : 0
    }
  }
}

/**
 * The holder of a slot that must make way for a new client: the one that has been stalled longest, if that is long
 * enough. Otherwise dead clients could occupy all slots for the whole send timeout.
 */
export const findDisplaceable = <A extends Client>(holders: Iterable<A>): A | undefined =>
  [...holders]
    .filter(({ stalledMs }) => stalledMs() >= limits.displaceAfterMs)
    .toSorted((a, b) => b.stalledMs() - a.stalledMs())[0]
