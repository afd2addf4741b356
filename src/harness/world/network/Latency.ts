/**
 * Samples the latency of a message.
 */
import type * as Random from "effect/Random"
import type * as Zones from "../../history/Zones.ts"

/** The available latency distributions. */
export const distributions = ["constant", "uniform", "exponential"] as const

/** The scenario settings for the latency between servers. */
export interface Latency extends Zones.Latencies {
  readonly latency_dist: (typeof distributions)[number]
}

/**
 * Samples a latency in ms. Like Maelstrom, it uses integers: uniform in 0 … 2 · mean − 1, or exponential rounded down.
 */
export const draw = (meanMs: number, distribution: Latency["latency_dist"], random: Random.Random): number => {
  switch (distribution) {
    case "constant":
      return meanMs
    case "uniform":
      return Math.floor(random.nextDoubleUnsafe() * 2 * meanMs)
    case "exponential":
      return Math.floor(-meanMs * Math.log(1 - random.nextDoubleUnsafe()))
  }
}
