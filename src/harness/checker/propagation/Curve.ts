/**
 * The infection curve: the share of the nodes that have received a value, against the time since its first node got it.
 */

/**
 * An infection curve. `shares[i]` is the mean share of the nodes that have received a value after `i × stepMs`.
 * The last share holds for all later times.
 *
 * @category models
 * @since 0.12.0
 */
export interface Curve {
  /** A power of two, so that the times of a coarser curve are also times of a finer one. */
  readonly stepMs: number
  readonly shares: ReadonlyArray<number>
}

/** About as many as a chart can show. */
const maxSteps = 256

/** A histogram of arrival times, in constant memory: when a time does not fit, its bins become twice as wide. */
export class Arrivals {
  #stepMs = 1
  /** Bin i counts the times above `(i − 1) × stepMs`, up to `i × stepMs`. */
  #counts = new Float64Array(maxSteps + 1)

  /** Counts arrivals, this long after the value's first. */
  add(afterMs: number, count = 1): void {
    while (afterMs > maxSteps * this.#stepMs) this.#widen()
    const bin = Math.ceil(afterMs / this.#stepMs)
    this.#counts[bin] = (this.#counts[bin] ?? 0) + count
  }

  /** The curve, if `total` arrivals mean that every value has reached every node. */
  toCurve(total: number): Curve {
    const used = this.#counts.subarray(0, this.#counts.findLastIndex((count) => count > 0) + 1)
    let sum = 0
    return { stepMs: this.#stepMs, shares: Array.from(used, (count) => (sum += count) / total) }
  }

  #widen(): void {
    this.#stepMs *= 2
    this.#counts = this.#counts.map((_, bin, narrow) => (narrow[2 * bin - 1] ?? 0) + (narrow[2 * bin] ?? 0))
  }
}

/** Gives several curves the same times: the steps of the coarsest curve, until the end of the longest. */
const align = (curves: ReadonlyArray<Curve>): ReadonlyArray<Curve> => {
  const stepMs = curves.reduce((most, curve) => Math.max(most, curve.stepMs), 1)
  const endMs = curves.reduce((most, curve) => Math.max(most, (curve.shares.length - 1) * curve.stepMs), 0)
  return curves.map((curve) => ({
    stepMs,
    shares: Array.from(
      { length: Math.ceil(endMs / stepMs) + 1 },
      (_, step) => curve.shares[(step * stepMs) / curve.stepMs] ?? curve.shares.at(-1) ?? 0
    )
  }))
}

/** The mean of several curves; undefined if there are none. */
export const mean = (curves: ReadonlyArray<Curve>): Curve | undefined => {
  const aligned = align(curves)
  const meanAt = (step: number): number =>
    aligned.reduce((sum, { shares }) => sum + (shares[step] ?? 0), 0) / aligned.length
  return aligned[0] && { stepMs: aligned[0].stepMs, shares: aligned[0].shares.map((_, step) => meanAt(step)) }
}
