/**
 * Quantiles computed as Maelstrom computes them, so that latencies are comparable with its output.
 *
 * @module
 * @since 0.1.0
 */

/**
 * Quantiles of a sample: minimum, median, p95, p99 and maximum.
 *
 * @category models
 * @since 0.1.0
 */
export interface Quantiles {
  readonly "0": number
  readonly "0.5": number
  readonly "0.95": number
  readonly "0.99": number
  readonly "1": number
}

const quantile = (sorted: ReadonlyArray<number>, share: number): number =>
  sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))] ?? 0

/**
 * Computes the quantiles of n numbers, or returns null if there are none. Quantile p is the element at index
 * min(n − 1, ⌊n · p⌋) of the sorted list.
 *
 * @category math
 * @since 0.1.0
 */
export const quantiles = (values: ReadonlyArray<number>): Quantiles | null => {
  if (values.length === 0) return null
  const sorted = values.toSorted((a, b) => a - b)
  return {
    "0": quantile(sorted, 0),
    "0.5": quantile(sorted, 0.5),
    "0.95": quantile(sorted, 0.95),
    "0.99": quantile(sorted, 0.99),
    "1": quantile(sorted, 1)
  }
}
