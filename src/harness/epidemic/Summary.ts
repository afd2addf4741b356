/**
 * Sums up the values of `spread` as a comparison, which has a row for each variant.
 */
import * as Arr from "effect/Array"
import * as Record from "effect/Record"
import * as Range from "../../node/text/Range.ts"
import { plural } from "../../node/text/Words.ts"
import type { Comparison, Row } from "../comparison/Rows.ts"
import * as Variant from "../comparison/Variant.ts"
import type { Column } from "../report/Figure.ts"
import { describeCommon, describeLatency } from "../report/ScenarioText.ts"
import type { Totals } from "./Cluster.ts"
import * as Figures from "./Figures.ts"
import { deadCountOf, maxActiveRounds, type Resolved } from "./Resolved.ts"
import type { Outcome } from "./Outcome.ts"

/** All that is kept of the values of a variant. */
export interface Summary extends Pick<Totals, "cappedCount"> {
  readonly row: Row
}

/** Sums up the values of a variant, of which there is at least one. */
export const make = (
  variant: Variant.Variant,
  outcomes: ReadonlyArray<Outcome>,
  { cappedCount, curve }: Totals
): Summary => ({
  cappedCount,
  row: {
    variant,
    runs: outcomes.length,
    valid: outcomes.length,
    complete: Arr.countBy(outcomes, Figures.isEverywhere),
    figures: Figures.measure(outcomes),
    curve
  }
})

const formatShare = (share: number, what: string): ReadonlyArray<string> =>
  share === 0 ? [] : [`${Number((100 * share).toPrecision(6))} % ${what}`]

const describeRounds = ({ mode, round_ms, rounds, stop_after }: Resolved): ReadonlyArray<string> => [
  mode,
  `rounds of ${Range.format(round_ms)} ms`,
  ...(rounds === undefined ? [] : [`active for ${plural(rounds, "round", "rounds")}`]),
  ...(stop_after === undefined ? [] : [`stop after ${plural(stop_after, "useless push", "useless pushes")}`])
]

/** The facts of a heading. A heading drops a whole clause if it varies, so each clause has one fact. */
const clausesOf = (options: Resolved): ReadonlyArray<string> => [
  plural(options.node_count, "node", "nodes"),
  plural(options.values, "value", "values"),
  ...(options.mode === "forward" ? [] : describeRounds(options)),
  ...(options.fanout === "all" ? [] : [`fanout ${Range.format(options.fanout)}`]),
  `${typeof options.topology === "string" ? options.topology : "own"} topology`,
  ...(options.topology === "random" ? [`degree ${Range.format(options.degree)}`] : []),
  describeLatency(options),
  ...formatShare(options.loss, "loss"),
  ...formatShare(deadCountOf(options) / options.node_count, "dead")
]

/** No column shows that the default of K differs between variants. */
const warnOfDefaultFanout = (all: ReadonlyArray<Resolved>): ReadonlyArray<string> => {
  const other = all.find(({ fanout }) => fanout !== "all")
  if (other === undefined || all.every(({ fanout }) => fanout !== "all")) return []
  return [`K is ${other.fanout} in some variants, but all peers in others; give --fanout, or fanout, to use one K`]
}

const warnOfCap = ({ cappedCount, row }: Summary): ReadonlyArray<string> => {
  if (cappedCount === 0) return []
  const values = `${Range.format(cappedCount)} of ${plural(row.runs, "value", "values")}`
  const limit = `a node is active for ${Range.format(maxActiveRounds)} rounds at most`
  return [`${Variant.prefix(row.variant)}${values} ended only because ${limit}; --rounds sets another limit`]
}

const usualColumnsOf = (all: ReadonlyArray<Resolved>): ReadonlyArray<Column> => {
  const hasRounds = all.some(({ mode }) => mode !== "forward")
  const timeKeys = hasRounds ? ["last_round", "to_99_ms"] : ["arrival_mean", "arrival_last"]
  const keys = new Set(["coverage", "coverage_median", "messages_per_node", ...timeKeys])
  return Figures.definitions.filter(({ key }) => keys.has(key))
}

const toColumn = ({ key, label, unit }: Column): Column => ({ key, label, unit })

/** Compares the variants. The heading has what their options share. `chosen` replaces the usual columns. */
export const toComparison = (
  all: ReadonlyArray<Resolved>,
  summaries: ReadonlyArray<Summary>,
  chosen: ReadonlyArray<Column> = usualColumnsOf(all)
): Comparison => {
  const rows = summaries.map(({ row }) => row)
  const isOther = ({ key }: Column): boolean =>
    !chosen.some((main) => main.key === key) && rows.some(({ figures }) => key in figures)
  return {
    heading: `spread: ${describeCommon(all.map(clausesOf))}`,
    of: "values",
    rows,
    mainColumns: chosen.map(toColumn),
    otherColumns: Figures.definitions.filter(isOther).map(toColumn),
    warnings: [...warnOfDefaultFanout(all), ...summaries.flatMap(warnOfCap)]
  }
}

/** The summary of a variant in JSON. A figure that only some values have says how many they are. */
export const toJson = ({ row: { figures, runs } }: Summary): object => ({
  values: runs,
  ...Record.map(figures, ({ max, mean, min, runs: count, standardError }) => ({
    mean,
    min,
    max,
    standard_error: standardError,
    ...(count < runs && { values: count })
  })),
  coverage_median: figures["coverage_median"]?.mean
})
