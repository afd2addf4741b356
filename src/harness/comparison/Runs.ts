/**
 * Compares the runs of `simulate` or `test`: sums up the runs of each variant as a row, and chooses the columns.
 */
import * as Arr from "effect/Array"
import * as Curve from "../checker/propagation/Curve.ts"
import { describeLimits, hasPassed, isJudged } from "../report/ChallengeText.ts"
import type { Column, Figure } from "../report/Figure.ts"
import * as RunWarnings from "../report/RunWarnings.ts"
import { valueOf } from "../report/RunTable.ts"
import { describeCommon } from "../report/ScenarioText.ts"
import * as Summary from "../report/Summary.ts"
import type * as Csv from "./Csv.ts"
import type { Comparison, Row } from "./Rows.ts"
import * as Variant from "./Variant.ts"

/** The finished runs of a variant. */
export interface Results {
  readonly variant: Variant.Variant
  /** The facts of the variant's heading. */
  readonly clauses: ReadonlyArray<string>
  readonly runs: ReadonlyArray<Summary.Run>
}

const hasChallenge = (runs: Results["runs"]): boolean => runs.some(({ outline }) => isJudged(outline))

const toRow = ({ runs, variant }: Results): Row => ({
  variant,
  runs: runs.length,
  valid: Arr.countBy(runs, ({ outline }) => outline.valid === true),
  complete: Arr.countBy(runs, ({ outline }) => outline.complete),
  ...(hasChallenge(runs) && { passed: Arr.countBy(runs, ({ outline }) => hasPassed(outline)) }),
  figures: Summary.measures(runs),
  curve: Curve.mean(
    runs.flatMap(({ curve, outline }) => (curve && Summary.countsFor(outline, "coverage") ? [curve] : []))
  )
})

/** The distinct columns of some figures. */
const columnsOf = (figures: ReadonlyArray<Figure>): ReadonlyArray<Column> => [
  ...new Map(figures.map(({ key, label, unit }) => [key, { key, label, unit }])).values()
]

const costKeys = ["messages_per_request", "between_zones_per_request"]

/** The spread time counts deliveries, which a node may drop. So broadcast is also compared by what clients see. */
const broadcastKeys = ["coverage", ...costKeys, "spread_time_median", "stable_latency_median", "stable_latency_at_most"]

const mainKeysOf = (workload: string, figures: ReadonlyArray<Figure>): ReadonlyArray<string> => {
  if (workload === "broadcast") return broadcastKeys
  const keys = new Set(figures.flatMap(({ key, value }) => (value === 0 ? [] : [key])))
  const timeKey = keys.has("stable_latency_at_most") ? "stable_latency_median" : "request_latency_median"
  return ["availability", ...costKeys, timeKey, ...[...keys].filter((key) => key.startsWith("checker."))]
}

/** Compares variants, each of which has at least one run. `chosen` replaces the workload's columns. */
export const toComparison = (
  workload: string,
  results: ReadonlyArray<Results>,
  chosen?: ReadonlyArray<Column>
): Comparison => {
  const figures = results.flatMap(({ runs }) => runs.flatMap(Summary.countedFigures))
  const columns = columnsOf(figures)
  const mainColumns =
    chosen ?? mainKeysOf(workload, figures).flatMap((main) => columns.filter(({ key }) => key === main))
  const limits = describeLimits(results.flatMap(({ runs }) => runs.map(({ outline }) => outline)))
  return {
    heading: `${workload}: ${describeCommon(results.map(({ clauses }) => clauses))}`,
    rows: results.map(toRow),
    ...(limits.length > 0 && { limits }),
    mainColumns,
    otherColumns: columns.filter(({ key }) => !mainColumns.some((main) => main.key === key)),
    warnings: results.flatMap(({ runs, variant }) =>
      RunWarnings.of(runs.map(({ outline }) => outline)).map((warning) => Variant.prefix(variant) + warning)
    )
  }
}

/** The lines of the CSV: the header, and a line for each run, with all of its figures or with the `chosen` ones. */
export const toLines = (results: ReadonlyArray<Results>, chosen?: ReadonlyArray<Column>): ReadonlyArray<Csv.Line> => {
  const columns = chosen ?? columnsOf(results.flatMap(({ runs }) => runs.flatMap(({ figures }) => figures)))
  const passedHeader = hasChallenge(results[0]?.runs ?? []) ? ["passed"] : []
  return [
    [
      ...Object.keys(results[0]?.variant ?? {}),
      "seed",
      "valid",
      "complete",
      ...passedHeader,
      ...columns.map(({ key }) => key),
      "aborted"
    ],
    ...results.flatMap(({ runs, variant }) =>
      runs.map((run) => {
        const { challenge, complete, failures, seed, valid } = run.outline
        const passed = Arr.fromNullishOr(challenge?.passed)
        const figures = columns.map((column) => valueOf(run, column))
        return [...Object.values(variant), seed, valid, complete, ...passed, ...figures, failures !== undefined]
      })
    )
  ]
}
