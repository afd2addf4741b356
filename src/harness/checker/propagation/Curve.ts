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
  /**
   * The same curve for a logarithmic axis, with steps that grow with the time: 1 ms up to 256 ms, 2 ms up to 512 ms,
   * 4 ms up to 1,024 ms, and so on. Absent if `stepMs` is 1.
   *
   * @since 0.14.0
   */
  readonly fineShares?: ReadonlyArray<number>
}

/** The fine points while the time doubles. `shares` has up to twice as many, about as many as a chart can show. */
const pointsPerDoubling = 128

/** How often the step has doubled up to this fine point. */
const doublingsAt = (index: number): number => Math.max(0, Math.ceil(index / pointsPerDoubling) - 2)

/** The time of the fine point with this index. All curves share these times. */
export const fineTimeMsOf = (index: number): number => {
  const doublings = doublingsAt(index)
  return (index - doublings * pointsPerDoubling) * 2 ** doublings
}

/** The index of the first fine point at or after this time. */
const fineIndexOf = (timeMs: number): number => {
  let steps = timeMs
  let skipped = 0
  while (steps > 2 * pointsPerDoubling) {
    steps /= 2
    skipped += pointsPerDoubling
  }
  return skipped + Math.ceil(steps)
}

/** The shares at the fine points. In a curve that lacks them, each share holds until the next step. */
export const fineSharesOf = ({ fineShares, shares, stepMs }: Curve): ReadonlyArray<number> =>
  fineShares ??
  Array.from(
    { length: fineIndexOf((shares.length - 1) * stepMs) + 1 },
    (_, index) => shares[Math.floor(fineTimeMsOf(index) / stepMs)] ?? 0
  )

const fromFineShares = (fineShares: ReadonlyArray<number>): Curve => {
  const lastIndex = fineShares.length - 1
  const stepMs = 2 ** doublingsAt(lastIndex)
  if (stepMs === 1) return { stepMs, shares: fineShares }
  const length = fineTimeMsOf(lastIndex) / stepMs + 1
  return {
    stepMs,
    shares: Array.from({ length }, (_, step) => fineShares[fineIndexOf(step * stepMs)] ?? 0),
    fineShares
  }
}

/** A log-linear histogram of arrival times, as HdrHistogram is. Its size grows with the logarithm of the last time. */
export class Arrivals {
  /** Bin i counts the times after the fine point i − 1, up to the fine point i. */
  readonly #counts: Array<number> = []

  /** Counts arrivals, this long after the value's first. */
  add(afterMs: number, count = 1): void {
    const bin = fineIndexOf(afterMs)
    while (this.#counts.length <= bin) this.#counts.push(0)
    this.#counts[bin] = (this.#counts[bin] ?? 0) + count
  }

  /** The curve, if `total` arrivals mean that every value has reached every node. */
  toCurve(total: number): Curve {
    let sum = 0
    return fromFineShares(this.#counts.map((count) => (sum += count) / total))
  }
}

/** The mean of several curves; undefined if there are none. */
export const mean = (curves: ReadonlyArray<Curve>): Curve | undefined => {
  if (curves.length === 0) return undefined
  const all = curves.map(fineSharesOf)
  const length = all.reduce((most, shares) => Math.max(most, shares.length), 0)
  const meanAt = (index: number): number =>
    all.reduce((sum, shares) => sum + (shares[index] ?? shares.at(-1) ?? 0), 0) / all.length
  return fromFineShares(Array.from({ length }, (_, index) => meanAt(index)))
}
