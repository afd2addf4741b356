/**
 * Latency distributions for planning: constant, uniform or exponential, with a given mean.
 *
 * An expectation is approximated by the mean over evenly spaced quantiles, so planning needs no random numbers.
 */
import * as Number from "effect/Number"

/** How latencies are distributed around their mean; uniform is from 0 to twice the mean. */
export type Kind = "constant" | "uniform" | "exponential"

/** A distribution of latencies in ms. */
export interface Latency {
  /** The latency that a share `p` of the messages does not exceed, 0 < `p` < 1. */
  readonly quantile: (p: number) => number
  /** The survival function: the share of messages that take longer than `ms`. */
  readonly survival: (ms: number) => number
  /** The mean excess: among the messages that take longer than `ms`, by how much they exceed it on average. */
  readonly excess: (ms: number) => number
  /** Evenly spaced quantiles, each of which represents an equal share of the messages. */
  readonly samples: ReadonlyArray<number>
}

/** Whether all messages take the same time. */
export const isConstant = ({ samples }: Latency): boolean => samples.length === 1

/** The midpoints of `count` equal parts of the range 0 to 1. */
export const midpoints = (count: number): ReadonlyArray<number> =>
  Array.from({ length: count }, (_, index) => (index + 0.5) / count)

/** The number of quantiles that approximate a distribution. */
const sampleCount = 12

const sampled = (latency: Omit<Latency, "samples">): Latency => ({
  ...latency,
  samples: midpoints(sampleCount).map(latency.quantile)
})

const constant = (ms: number): Latency => ({
  quantile: () => ms,
  survival: (than) => (than < ms ? 1 : 0),
  excess: (than) => Math.max(0, ms - than),
  samples: [ms]
})

/** The distribution of this kind with this mean in ms. */
export const of = (kind: Kind, average: number): Latency => {
  if (kind === "constant" || average === 0) return constant(average)
  if (kind === "uniform") {
    return sampled({
      quantile: (p) => 2 * average * p,
      survival: (than) => Math.min(1, Math.max(0, 1 - than / (2 * average))),
      excess: (than) => Math.max(0, average - than / 2)
    })
  }
  return sampled({
    quantile: (p) => -average * Math.log(1 - p),
    survival: (than) => Math.exp(-Math.max(0, than) / average),
    excess: () => average
  })
}

/** Shifts a distribution by `ms`, for messages that are sent that much later. */
export const delayed = ({ excess, survival, quantile, samples }: Latency, ms: number): Latency => ({
  quantile: (p) => quantile(p) + ms,
  survival: (than) => survival(than - ms),
  excess: (than) => excess(than - ms),
  samples: samples.map((each) => each + ms)
})

/** The mean of a non-empty list. */
export const mean = (numbers: ReadonlyArray<number>): number => Number.sumAll(numbers) / numbers.length

/** The expectation of a function of the latency. */
export const expected = ({ samples }: Latency, figure: (ms: number) => number): number => mean(samples.map(figure))
