/**
 * Samples the latency of a message.
 */
import type * as Random from "effect/Random"

/** The available latency distributions. */
export const distributions = ["constant", "uniform", "exponential"] as const

/** The scenario settings for the latency between servers. */
export interface Latency {
  /** The mean, in ms. */
  readonly latency: number
  readonly latency_dist: (typeof distributions)[number]
}

/**
 * Samples a latency in ms. Like Maelstrom, it uses integers: uniform in 0 … 2 · mean − 1, or exponential rounded down.
 */
export const draw = ({ latency, latency_dist }: Latency, random: Random.Random): number => {
  switch (latency_dist) {
    case "constant":
      return latency
    case "uniform":
      return Math.floor(random.nextDoubleUnsafe() * 2 * latency)
    case "exponential":
      return Math.floor(-latency * Math.log(1 - random.nextDoubleUnsafe()))
  }
}
