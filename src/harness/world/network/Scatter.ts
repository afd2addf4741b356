/**
 * Scatter: the send delay that nodes suffer because they compete for the CPUs of one machine.
 *
 * Under Maelstrom, all nodes share one machine. Suppose that 17 nodes send to the coordinator of a gossip round at the
 * same moment. The OS runs them one after another, so the first message arrives on time, and the last 15 ms late.
 * Messages that one node sends in one time slice stay together: the coordinator's 24 messages leave within 2 ms.
 *
 * Exponentially distributed time slices with a mean of 0.9 ms reproduce the delays measured with 25 nodes on two cores.
 */
import type * as Random from "effect/Random"
import type { Frame } from "./Network.ts"

/** The scenario settings for the shared machine. */
export interface Machine {
  /** The mean duration of a time slice in which a node sends, in ms. Default: 0. */
  readonly scatter?: number
}

/** When a message that is sent at `now` actually leaves, in ms since the start. */
export type Scatter = (message: Frame, now: number) => number

/** No scatter: every message leaves at once. */
export const none: Scatter = (_message, now) => now

/**
 * The delay is capped at this many mean time slices. No measured message was later, and a larger or busier cluster is
 * assumed to get a faster machine.
 */
export const maxSlices = 45

/**
 * Makes the scatter model of one machine. The length of a time slice is random, and is seeded by the first message sent
 * in it.
 */
export const make = ({ scatter = 0 }: Machine, rngOf: (message: Frame) => Random.Random): Scatter => {
  if (scatter === 0) return none
  let slice = { src: "", at: 0, end: 0 }
  return (message, now) => {
    const { src } = message
    if (src !== slice.src || now !== slice.at) {
      const sliceMs = -scatter * Math.log(1 - rngOf(message).nextDoubleUnsafe())
      slice = { src, at: now, end: Math.min(Math.max(slice.end, now) + sliceMs, now + maxSlices * scatter) }
    }
    return slice.end
  }
}
