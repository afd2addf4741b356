/**
 * The ranges of `msg_id`.
 *
 * - **Ordinary messages** count from 0. A node that must not reuse an id after a restart starts at 100 × its start time
 *   in ms instead. That number stays below 10^15 until the year 2286.
 * - **Calls** (RPC requests) count from a number between 10^15 and 9 · 10^15, which each process chooses at random. So
 *   the range of `in_reply_to` shows that a reply answers a call, however late the reply is, and a node need not
 *   remember cancelled calls. Because the start is random, a late reply to a killed process matches no call of the
 *   restarted node.
 *
 * All ids are below 2^53, so that JSON parsers in any language keep them exact.
 */
import type * as Random from "effect/Random"

/** The lowest id of a call. All ordinary messages have lower ids. */
export const minCallId = 1e15

/**
 * Derives the first ordinary `msg_id` of a process from its start time, so that it reuses no id of an earlier process
 * with the same node name.
 */
export const seedFromClock = (startMs: number): number => (Math.ceil(startMs) * 100) % minCallId

/** The upper bound for the first call id of a process. It leaves 7 · 10^12 ids below 2^53. */
const maxFirstCallId = 9e15

/** Chooses the id of a process's first call at random. */
export const randomFirstCallId = (random: Random.Random): number =>
  minCallId + Math.floor(random.nextDoubleUnsafe() * (maxFirstCallId - minCallId))
