/**
 * How long messages take, and what faults do to them on their way: whether a message is lost, comes twice, or comes late.
 */
import type * as Random from "effect/Random"
import type { Conditions } from "../faults/Injector.ts"

/** How latencies are distributed around their mean. */
export const distributions = ["constant", "uniform", "exponential"] as const

/** The latency between servers. These are settings of a scenario. */
export interface Latency {
  /** The mean, in ms. */
  readonly latency: number
  readonly latency_dist: (typeof distributions)[number]
}

/** In ms. Maelstrom draws whole milliseconds: an integer of 0 … 2 · mean − 1, or an exponential one rounded down. */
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

/** Whether something of this probability happens. */
const happens = (probability: number, random: Random.Random): boolean =>
  probability > 0 && random.nextDoubleUnsafe() < probability

/** How long each copy of a message between two servers takes, in ms; infinite if it is lost. Faults may not affect it. */
export const drawCopies = (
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
