/**
 * How benchmarks summarize and print what they measure.
 */
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Markdown from "./tables/Markdown.ts"

/** By nearest rank. NaN if there are no values. */
export const quantile = (values: ReadonlyArray<number>, share: number): number =>
  values.toSorted((a, b) => a - b)[Math.ceil(share * values.length) - 1] ?? NaN

/** Of an even number of values, the lower of the two in the middle. */
export const median = (values: ReadonlyArray<number>): number => quantile(values, 0.5)

/** Three significant digits, or all before the point. */
export const formatNumber = (value: number): string =>
  value.toLocaleString("en-US", value >= 100 ? { maximumFractionDigits: 0 } : { maximumSignificantDigits: 3 })

/** The median of the runs, and their range if they differ. */
export const formatRuns = (values: ReadonlyArray<number>): string => {
  if (values.length === 0) return "–"
  const [least, most] = [Math.min(...values), Math.max(...values)].map(formatNumber)
  return formatNumber(median(values)) + (least === most ? "" : ` (${least}–${most})`)
}

/** Says what went wrong on standard error, and makes the exit code 1. The benchmark goes on. */
export const reportFailure = (message: string): Effect.Effect<void> =>
  Effect.suspend(() => {
    process.exitCode = 1
    return Console.error(message)
  })

/** Measures the rows in turn, and then prints the table. Meanwhile, each finished row shows on standard error. */
export const printTable = <E, R>(
  head: Markdown.Row,
  rows: ReadonlyArray<Effect.Effect<Markdown.Row, E, R>>
): Effect.Effect<void, E, R> =>
  Effect.forEach(rows, (row) => Effect.tap(row, (cells) => Console.error(cells.join(" | ")))).pipe(
    Effect.flatMap((measured) => Console.log(Markdown.table(head, measured)))
  )
