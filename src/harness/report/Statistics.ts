/**
 * Sums up one figure over several runs or values.
 */
import { mean } from "../checker/propagation/Spread.ts"

/** One figure over several runs. */
export interface Statistics {
  readonly mean: number
  readonly min: number
  readonly max: number
}

/**
 * One figure over the runs of a variant, or over the values of `spread`.
 *
 * @category models
 * @since 0.11.0
 */
export interface Measure {
  readonly mean: number
  readonly min: number
  readonly max: number
  /** How many runs count for the figure. For example, an aborted run counts for no cost or time. */
  readonly runs: number
  /**
   * Whether the figure covers only some values of these runs, as a spread time does if other values missed a node.
   * Default: false.
   *
   * @since 0.12.0
   */
  readonly isOfSomeValues?: boolean
  /**
   * The standard error of the mean. Only the means of several values of `spread` have it.
   *
   * @since 0.12.0
   */
  readonly standardError?: number
}

/** Sums up the numbers of some runs. With `reduce`, because there may be more than `Math.min` accepts arguments. */
export const statistics = (numbers: ReadonlyArray<number>): Statistics => ({
  mean: mean(numbers),
  min: numbers.reduce((least, number) => Math.min(least, number), Infinity),
  max: numbers.reduce((most, number) => Math.max(most, number), -Infinity)
})

/** The middle number, or the mean of the middle two; 0 if there are none. */
export const median = (numbers: ReadonlyArray<number>): number => {
  const { length } = numbers
  return mean(numbers.toSorted((a, b) => a - b).slice((length - 1) >> 1, (length >> 1) + 1))
}

/** Whether a figure gets a star, because it covers only some of these runs, or only some of their values. */
export const isStarred = (measure: Measure | undefined, runCount: number): boolean =>
  measure !== undefined && (measure.runs < runCount || measure.isOfSomeValues === true)

/** Explains the star. */
export const starLegend = "A star means that only some runs, or only some values, count for the figure."
