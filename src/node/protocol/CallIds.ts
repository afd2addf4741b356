/**
 * The ranges of `msg_id`.
 *
 * - **Ordinary messages** count from 0. A node that must not reuse an id after a restart starts at its clock in ms
 *   times 100 instead, which stays below 10^15 until the year 2286.
 * - **Calls** count from a random number between 10^15 and 9 · 10^15, drawn again by each process. So `in_reply_to`
 *   alone shows that a reply answers a call, however late it is, and a node need not remember cancelled calls. A reply
 *   to a killed process also matches no call of its successor.
 *
 * All ids are below 2^53, so that JSON parsers in any language keep them exact.
 */
import type * as Random from "effect/Random"

/** The lowest id of a call. All ordinary messages have lower ids. */
export const minCallId = 1e15

/**
 * Derives the first ordinary `msg_id` of a process from its start time, so that it reuses no id of an earlier process
 * of its name.
 */
export const seedFromClock = (startMs: number): number => (Math.ceil(startMs) * 100) % minCallId

/** The upper bound for the first call id of a process. It leaves 7 · 10^12 ids below 2^53. */
const maxFirstCallId = 9e15

/** Draws a random id for the first call of a process. */
export const randomFirstCallId = (random: Random.Random): number =>
  minCallId + Math.floor(random.nextDoubleUnsafe() * (maxFirstCallId - minCallId))
