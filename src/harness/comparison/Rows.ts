/**
 * A comparison: one row for each variant, with the mean of each figure. Runs.ts makes it of the runs of `simulate` and
 * `test`, and `epidemic/Summary.ts` of the values of `spread`. This module has what its table and its page share.
 */
import * as Arr from "effect/Array"
import * as Record from "effect/Record"
import { number, plural } from "../../node/text/Words.ts"
import type { Curve } from "../checker/propagation/Curve.ts"
import { explain } from "../report/Column.ts"
import { type Column, format } from "../report/Figure.ts"
import { isStarred, type Measure, starLegend } from "../report/Statistics.ts"
import * as Variant from "./Variant.ts"

/**
 * The results of one variant.
 *
 * @category models
 * @since 0.11.0
 */
export interface Row {
  readonly variant: Variant.Variant
  /**
   * How many runs were made, and how many of them were valid, and complete. In `spread`, each value is a run. It is
   * always valid, and is complete if it reached all live nodes.
   */
  readonly runs: number
  readonly valid: number
  readonly complete: number
  /**
   * How many runs passed their challenge of Gossip Glomers. Absent without `--challenge`.
   *
   * @since 0.13.0
   */
  readonly passed?: number
  /**
   * The figures for which at least one run counts, by key. A key is the figure's label on the page in snake case, such
   * as `coverage`, `messages_per_request` or `spread_time_median`. A checker's figure `lost` is `checker.lost`.
   */
  readonly figures: Readonly<Record<string, Measure>>
  /**
   * The mean infection curve. Undefined if the variant has no coverage.
   *
   * @since 0.12.0
   */
  readonly curve?: Curve | undefined
}

/**
 * The results of all variants.
 *
 * @category models
 * @since 0.11.0
 */
export interface Comparison {
  /** The workload, and the settings that all variants share, in one line. */
  readonly heading: string
  /**
   * What a row sums up: runs, which have a verdict, or the values of `spread`, which have none. Default: runs.
   *
   * @since 0.12.0
   */
  readonly of?: "runs" | "values"
  readonly rows: ReadonlyArray<Row>
  /** The figures of the table: those by which variants of this workload are usually compared, or those of `show`. */
  readonly mainColumns: ReadonlyArray<Column>
  readonly otherColumns: ReadonlyArray<Column>
  /**
   * A sentence on the limits of each challenge that has any. Absent if none has.
   *
   * @since 0.14.0
   */
  readonly limits?: ReadonlyArray<string>
  /** What spoils a row, such as a defect, or a fault that had no effect. A warning names its variant. */
  readonly warnings: ReadonlyArray<string>
}

/**
 * A comparison, with the figures of every single run or value.
 *
 * @category models
 * @since 0.12.0
 */
export interface Detailed extends Comparison {
  /** The lines of the CSV: the header, and then a line for each run or value. */
  readonly lines: ReadonlyArray<ReadonlyArray<string | number | boolean | undefined>>
}

/** The names of the parameters that a comparison varies. */
export const namesOf = ({ rows }: Comparison): ReadonlyArray<string> => Object.keys(rows[0]?.variant ?? {})

/** A column that counts the runs or values of a row that have some property. */
export interface Count {
  readonly label: string
  readonly field: "valid" | "complete" | "passed"
}

/** The columns before the figures. */
export const countsOf = ({ of, rows }: Comparison): ReadonlyArray<Count> =>
  of === "values"
    ? [{ label: "reached all", field: "complete" }]
    : (["valid", "complete", "passed"] as const)
        .filter((field) => field !== "passed" || rows[0]?.passed !== undefined)
        .map((field) => ({ label: field, field }))

/** How many runs or values all rows have. */
export const countRuns = ({ rows }: Comparison): number => rows.reduce((sum, { runs }) => sum + runs, 0)

/** Counts the variants and their runs, as in `5 variants, 100 runs`. */
export const formatSize = (comparison: Comparison): string => {
  const { of = "runs", rows } = comparison
  return `${plural(rows.length, "variant", "variants")}, ${plural(countRuns(comparison), of.slice(0, -1), of)}`
}

/** Says how many runs of a variant have some property, as in `19/20`. */
export const formatCount = (row: Row, { field }: Count): string => `${number(row[field] ?? 0)}/${number(row.runs)}`

/** One decimal, or as many as tell a share from 0 % and 100 %: in a large cluster, 99.9999 % is a common coverage. */
const decimalsOf = (share: number): number => {
  const distance = 100 * Math.min(share, 1 - share)
  return distance > 0 ? Math.max(1, Math.ceil(-Math.log10(Number(distance.toPrecision(1))))) : 1
}

/** Formats a figure of a variant as its mean, and its interval if the runs differ: `(75.0–83.1)` or `± 0.1`. */
export const formatMeasure = (row: Row, { key, unit }: Column): readonly [mean: string, interval: string] => {
  const measure = row.figures[key]
  if (measure === undefined) return ["—", ""]
  const withUnit = (value: number, decimals = decimalsOf(value)): string =>
    unit === "share" ? `${number(100 * value, decimals)} %` : format({ unit, value })
  const mean = withUnit(measure.mean)
  // The interval repeats no unit that the mean has.
  const suffix = / \S+$/.exec(mean)?.[0] ?? ""
  const bare = (value: number, decimals?: number): string => withUnit(value, decimals).replace(suffix, "")
  const star = isStarred(measure, row.runs) ? "*" : ""
  if (measure.standardError !== undefined) {
    return [mean, `± ${bare(2 * measure.standardError, decimalsOf(measure.mean))}${star}`]
  }
  const min = bare(measure.min)
  const max = bare(measure.max)
  return [mean, `${min === max ? "" : `(${min}–${max})`}${star}`]
}

const arrivalsLegend =
  "Times and rounds count only the nodes that a value reached, so a value that dies out looks quick."

/** Explains the cells of these columns. */
export const legend = ({ limits = [], of, rows }: Comparison, columns: ReadonlyArray<Column>): string => {
  const hasMeans = rows.some(({ runs }) => runs > 1)
  const isAny = (holds: (measure: Measure | undefined, runs: number) => boolean): boolean =>
    rows.some(({ figures, runs }) => columns.some(({ key }) => holds(figures[key], runs)))
  const hasDash = isAny((measure) => measure === undefined)
  if (of === "values") {
    const hasArrivals = columns.some(({ key }) => key.startsWith("arrival") || key === "last_round")
    return [
      ...(hasMeans ? ["Figures are means over the values, ± two standard errors."] : []),
      "Coverage and messages are per live node.",
      ...(hasArrivals ? [arrivalsLegend] : []),
      ...(hasDash ? ["A dash means that no value has the figure."] : []),
      ...(isAny(isStarred) ? ["A star means that only some values have the figure."] : [])
    ].join(" ")
  }
  return [
    ...(hasMeans ? ["Figures are means over the runs, with their ranges."] : []),
    ...(hasDash ? ["A dash means that no run counts for the figure."] : []),
    ...(isAny(isStarred) ? [starLegend] : []),
    ...explain(columns),
    ...limits
  ].join(" ")
}

/** What a command line says about its parameters. */
interface Parameters {
  readonly descriptions?: ReadonlyMap<string, string>
  /** The parameters that the user has not asked to compare. */
  readonly impliedNames?: ReadonlyArray<string>
}

/**
 * Warns of each parameter that has changed no figure of the table. Equal rows read as "it makes no difference", but
 * more often the parameter changes another figure, or needs another setting, which its description names.
 */
export const findIneffective = (
  comparison: Comparison,
  { descriptions, impliedNames = [] }: Parameters = {}
): ReadonlyArray<string> =>
  Arr.difference(namesOf(comparison), impliedNames).flatMap((name) => {
    const { mainColumns, otherColumns, rows } = comparison
    const groups = Object.values(Arr.groupBy(rows, ({ variant }) => Variant.format(Record.remove(variant, name))))
    const changes = (pick: (row: Row) => unknown): boolean =>
      groups.some((same) => new Set(same.map((row) => JSON.stringify(pick(row)))).size > 1)
    const isChanged = ({ key }: Column): boolean => changes(({ figures }) => figures[key])
    // If no run counts for any figure, as when all were aborted, nothing is known about the parameter.
    const isMeasured = rows.some(({ figures }) => mainColumns.some(({ key }) => key in figures))
    if (!isMeasured || groups.length === rows.length) return []
    if (changes((row) => [row.valid, row.complete]) || mainColumns.some(isChanged)) return []
    const other = otherColumns.find(isChanged)
    const description = descriptions?.get(name)
    const text = `${name} changed no figure${other === undefined ? "" : ` in the table, but it changed ${other.key}`}`
    return description === undefined ? text : `--${text}. About this flag: "${description}"`
  })

/** The comparison with further warnings. */
export const withWarnings = <C extends Comparison>(comparison: C, warnings: ReadonlyArray<string>): C => ({
  ...comparison,
  warnings: [...comparison.warnings, ...warnings]
})
