/**
 * Samples the latency of a message, and whether faults lose, duplicate or delay it.
 */
import type * as Random from "effect/Random"
import type { Conditions } from "../faults/Injector.ts"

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
const draw = ({ latency, latency_dist }: Latency, random: Random.Random): number => {
  switch (latency_dist) {
    case "constant":
      return latency
    case "uniform":
      return Math.floor(random.nextDoubleUnsafe() * 2 * latency)
    case "exponential":
      return Math.floor(-latency * Math.log(1 - random.nextDoubleUnsafe()))
  }
}

/** True with this probability. It consumes no random number if the probability is 0. */
const happens = (probability: number, random: Random.Random): boolean =>
  probability > 0 && random.nextDoubleUnsafe() < probability

/**
 * The latency of each copy of a message between servers, in ms; infinite for a lost copy. Faults apply only if
 * `isExposed`.
 */
export const sampleLatencies = (
  latency: Latency,
  { duplication, jitter, loss }: Conditions,
  isExposed: boolean,
  random: Random.Random
): ReadonlyArray<number> => {
  if (!isExposed) return [draw(latency, random)]
  const copy = () => {
    if (happens(loss, random)) return Infinity
    return draw(latency, random) + (jitter === 0 ? 0 : random.nextDoubleUnsafe() * jitter)
  }
  return happens(duplication, random) ? [copy(), copy()] : [copy()]
}
