/**
 * A benchmark figure: a measurement, its baseline, and a limit on their ratio.
 *
 * The two are measured interleaved, and each pair gives a ratio. Background load slows both members of a pair, and
 * often not the next pair. So the median of the ratios is more robust than the ratio of the medians.
 */
import * as Effect from "effect/Effect"
import { median, reportFailure } from "../Results.ts"

/** A measurement and its baseline, in the same unit. */
export interface Figure<E> {
  readonly name: string
  readonly unit: string
  /** A higher ratio of figure to baseline is a regression. It must lie above the spread of unchanged code. */
  readonly limit: number
  /** The number of measured pairs. */
  readonly runs: number
  readonly ours: Effect.Effect<number, E>
  readonly baseline: Effect.Effect<number, E>
}

/** The header of the results. */
export const header = ["median of", "figure", "baseline", "ratio", "limit"]

/** Measures a figure, and returns its row. */
export const measure = Effect.fnUntraced(function* <E>({ baseline, limit, name, ours, runs, unit }: Figure<E>) {
  const pairs = yield* Effect.replicateEffect(Effect.all([ours, baseline]), runs)
  const amount = (side: 0 | 1) => `${median(pairs.map((pair) => pair[side])).toFixed(1)} ${unit}`
  const ratio = median(pairs.map(([one, other]) => one / other))
  if (!(ratio <= limit)) yield* reportFailure(`${name}: ${ratio.toFixed(2)} times the baseline; the limit is ${limit}`)
  return [`${name} (${runs} runs)`, amount(0), amount(1), ratio.toFixed(limit < 0.5 ? 3 : 2), String(limit)]
})
