/**
 * The monotonic time of a node.
 *
 * It starts at the wall clock and advances with the monotonic clock, so timeouts keep their length when the wall clock
 * is set. It does not go back even across a restart, because the recovered state may contain times at which ticks are
 * due.
 */
import type * as Clock from "effect/Clock"

/** A reading of a node's clocks, in ms since the epoch. */
export interface Reading {
  /** The monotonic time, with fractions of a ms. */
  readonly exact: number
  /** The monotonic time, in whole ms. */
  readonly now: number
  /** The wall clock. It jumps when it is set. */
  readonly wall: number
}

/** The time of a running node. */
export interface Time {
  readonly read: () => Reading
}

/** Starts the time of a node at the wall clock, or at the time of the node's last step if that is later. */
export const start = (clock: Clock.Clock, lastStepMs: number): Time => {
  const startMs = Math.max(lastStepMs, clock.currentTimeMillisUnsafe())
  const originNs = clock.monotonicTimeNanosUnsafe()
  return {
    read: () => {
      const exact = startMs + Number(clock.monotonicTimeNanosUnsafe() - originNs) / 1e6
      const now = Math.floor(exact)
      return { exact, now, wall: now + Math.round(clock.currentTimeMillisUnsafe() - exact) }
    }
  }
}
