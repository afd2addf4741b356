/**
 * Sums up the runs of several variants: one row for each variant, with the mean and the range of each figure.
 */
import * as Arr from "effect/Array"
import * as Record from "effect/Record"
import { number, plural } from "../../node/text/Words.ts"
import type { Told } from "../drivers/Scenario.ts"
import { type Figure, format } from "../report/Figure.ts"
import * as RunTable from "../report/RunTable.ts"
import { describeCommon } from "../report/ScenarioText.ts"
import { statistics } from "../report/Summary.ts"
import * as Variant from "./Variant.ts"

/**
 * One figure over the runs of a variant.
 *
 * @category models
 * @since 0.11.0
 */
export interface Measure {
  readonly mean: number
  readonly min: number
  readonly max: number
  /** How many runs have the figure. For example, a run in which no value reached every node has no spread time. */
  readonly runs: number
}

/**
 * The results of one variant.
 *
 * @category models
 * @since 0.11.0
 */
export interface Row {
  readonly variant: Variant.Variant
  /** How many runs were made, and how many of them were valid, and complete. */
  readonly runs: number
  readonly valid: number
  readonly complete: number
  /**
   * The figures that at least one run has, by key. A key is the figure's label on the page in snake case, such as
   * `coverage`, `messages_per_request` or `spread_time_median`. A checker's figure `lost` is `checker.lost`.
   */
  readonly figures: Readonly<Record<string, Measure>>
}

/**
 * A figure that some variant has.
 *
 * @category models
 * @since 0.11.0
 */
export interface Column {
  readonly key: string
  readonly label: string
  readonly unit: "count" | "ratio" | "share" | "ms" | "bytes"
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
  readonly rows: ReadonlyArray<Row>
  /** The figures by which variants of this workload are usually compared. */
  readonly mainColumns: ReadonlyArray<Column>
  readonly otherColumns: ReadonlyArray<Column>
  /** The warnings of the runs, each with its variant, such as that a fault had no effect. */
  readonly warnings: ReadonlyArray<string>
}

/** The finished runs of a variant. */
export interface Results {
  readonly variant: Variant.Variant
  readonly scenario: Told
  readonly runs: ReadonlyArray<RunTable.Run>
}

/** Stable latency counts only the values that arrived. So the more values a run loses, the better it would look. */
const comparableFigures = ({ figures, outline: { complete, valid } }: RunTable.Run): ReadonlyArray<Figure> =>
  valid === true && complete ? figures : figures.filter(({ key }) => !key.startsWith("stable_latency"))

const rowOf = ({ runs, variant }: Results): Row => ({
  variant,
  runs: runs.length,
  valid: Arr.countBy(runs, ({ outline }) => outline.valid === true),
  complete: Arr.countBy(runs, ({ outline }) => outline.complete),
  figures: Record.map(
    Arr.groupBy(runs.flatMap(comparableFigures), ({ key }) => key),
    (same) => ({ ...statistics(same.map(({ value }) => value)), runs: same.length })
  )
})

const costKeys = ["messages_per_request", "between_zones_per_request"]

const mainKeysOf = (workload: string, runs: ReadonlyArray<RunTable.Run>): ReadonlyArray<string> => {
  if (workload !== "broadcast") {
    const keys = new Set(runs.flatMap(comparableFigures).flatMap(({ key, value }) => (value === 0 ? [] : [key])))
    const timeKey = keys.has("stable_latency_at_most") ? "stable_latency_median" : "request_latency_median"
    return ["availability", ...costKeys, timeKey, ...[...keys].filter((key) => key.startsWith("checker."))]
  }
  // Values that cannot be traced have no spread time, but their reads still give a stable latency.
  const isTraced = runs.every(({ outline }) => "spread" in outline)
  return ["coverage", ...costKeys, "spread_time_median", ...(isTraced ? [] : ["stable_latency_median"])]
}

/** Compares variants, each of which has at least one run. */
export const summarize = (workload: string, results: ReadonlyArray<Results>): Comparison => {
  const runs = results.flatMap((one) => one.runs)
  const columns = new Map(runs.flatMap(comparableFigures).map(({ key, label, unit }) => [key, { key, label, unit }]))
  const mainKeys = mainKeysOf(workload, runs)
  return {
    heading: `${workload}: ${describeCommon(results.map(({ scenario }) => scenario))}`,
    rows: results.map(rowOf),
    mainColumns: mainKeys.flatMap((key) => columns.get(key) ?? []),
    otherColumns: [...columns.values()].filter(({ key }) => !mainKeys.includes(key)),
    warnings: results.flatMap(({ runs: some, variant }) =>
      RunTable.notes(some.map(({ outline }) => outline)).map((note) => `${Variant.format(variant)}: ${note}`)
    )
  }
}

/** The names of the parameters that a comparison varies. */
export const namesOf = ({ rows }: Comparison): ReadonlyArray<string> => Object.keys(rows[0]?.variant ?? {})

/** Counts the variants and their runs, as in `5 variants, 100 runs`. */
export const formatSize = ({ rows }: Comparison): string => {
  const runCount = rows.reduce((sum, { runs }) => sum + runs, 0)
  return `${plural(rows.length, "variant", "variants")}, ${plural(runCount, "run", "runs")}`
}

/** Says how many runs of a variant have some property, as in `19/20`. */
export const formatCount = (count: number, { runs }: Row): string => `${number(count)}/${number(runs)}`

/** Formats a figure of a variant as its mean, and its range if the runs differ: `79.3 %` and `(75.0–83.1)`. */
export const formatMeasure = (row: Row, { key, unit }: Column): readonly [mean: string, range: string] => {
  const measure = row.figures[key]
  if (measure === undefined) return ["—", ""]
  const mean = format({ unit, value: measure.mean })
  // The range repeats no unit that the mean has.
  const suffix = / \S+$/.exec(mean)?.[0] ?? ""
  const [min, max] = [measure.min, measure.max].map((value) => format({ unit, value }).replace(suffix, ""))
  return [mean, `${min === max ? "" : `(${min}–${max})`}${measure.runs < row.runs ? "*" : ""}`]
}

const meanings = new Map([
  ["coverage", "Coverage is the share of the nodes that received a value."],
  ["spread_time_median", "Spread time is from a value's first node to its last, for values that reached every node."],
  [
    "stable_latency_median",
    "Stable latency is from the acknowledgement of a value to the last read without it, in valid and complete runs."
  ]
])

/** Explains the cells of these columns. */
export const legend = ({ rows }: Comparison, columns: ReadonlyArray<Column>): string => {
  const shares = rows.flatMap(({ figures, runs }) => columns.map(({ key }) => (figures[key]?.runs ?? 0) / runs))
  return [
    ...(rows.some(({ runs }) => runs > 1) ? ["Figures are means over the runs, with their ranges."] : []),
    ...(shares.includes(0) ? ["A dash means that no run has the figure."] : []),
    ...(shares.some((share) => share > 0 && share < 1) ? ["A star means that only some runs have the figure."] : []),
    ...columns.flatMap(({ key }) => meanings.get(key) ?? [])
  ].join(" ")
}
