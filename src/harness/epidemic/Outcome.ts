/**
 * The outcome of one value of `spread`, and the table, page and CSV of many.
 */
import * as Arr from "effect/Array"
import * as Record from "effect/Record"
import * as Range from "../../node/text/Range.ts"
import { plural } from "../../node/text/Words.ts"
import type { Curve } from "../checker/propagation/Curve.ts"
import type * as Csv from "../comparison/Csv.ts"
import type { Comparison, Row } from "../comparison/Rows.ts"
import type { Variant } from "../comparison/Variant.ts"
import type { Column } from "../report/Figure.ts"
import { describeCommon, describeLatency } from "../report/ScenarioText.ts"
import { type Measure, median, statistics } from "../report/Statistics.ts"
import { deadCountOf, defaultFanout, fanoutOf, type Resolved } from "./Options.ts"

/**
 * How far one value got, and at what cost.
 *
 * @category models
 * @since 0.12.0
 */
export interface Outcome {
  /** The values are 0, 1, 2, … */
  readonly value: number
  /** How many nodes were alive. */
  readonly live: number
  /** How many nodes got the value, the first node included. */
  readonly reached: number
  /** How many messages were sent, including those that were lost or went to a dead node. */
  readonly messages: number
  /** The mean time of arrival among the nodes that were reached. The first node has the time 0. */
  readonly mean_ms: number
  /** The last time of arrival. */
  readonly last_ms: number
  /** The largest hop at which a node got the value. The first node has hop 0. */
  readonly hops: number
}

const fields = ["value", "live", "reached", "messages", "mean_ms", "last_ms", "hops"] as const

/** The header of the CSV. */
export const headerLine = (variant: Variant): Csv.Line => [...Object.keys(variant), ...fields]

/** The lines of the CSV for these values. */
export const toLines = (variant: Variant, outcomes: ReadonlyArray<Outcome>): ReadonlyArray<Csv.Line> =>
  outcomes.map((outcome) => [...Object.values(variant), ...fields.map((field) => outcome[field])])

/** A figure, and how it sums up the values. */
interface Definition extends Column {
  readonly of: (outcome: Outcome) => number
  /** Default: the mean, with its standard error. */
  readonly measure?: (numbers: ReadonlyArray<number>) => Measure
}

const measureMean = (numbers: ReadonlyArray<number>): Measure => {
  const { length: runs } = numbers
  const plain = { ...statistics(numbers), runs }
  if (runs < 2) return plain
  const variance = numbers.reduce((sum, number) => sum + (number - plain.mean) ** 2, 0) / (runs - 1)
  return { ...plain, standardError: Math.sqrt(variance / runs) }
}

const measureMedian = (numbers: ReadonlyArray<number>): Measure => ({
  ...statistics([median(numbers)]),
  runs: numbers.length
})

const coverageOf = ({ live, reached }: Outcome): number => reached / live

const isEverywhere = ({ live, reached }: Outcome): boolean => reached === live

const main: ReadonlyArray<Definition> = [
  { key: "coverage", label: "coverage, mean", unit: "share", of: coverageOf },
  { key: "coverage_median", label: "coverage, median", unit: "share", of: coverageOf, measure: measureMedian },
  { key: "messages_per_node", label: "messages per node", unit: "ratio", of: ({ live, messages }) => messages / live },
  { key: "arrival_mean", label: "arrival, mean", unit: "ms", of: ({ mean_ms }) => mean_ms },
  { key: "arrival_last", label: "arrival, last", unit: "ms", of: ({ last_ms }) => last_ms }
]

const others: ReadonlyArray<Definition> = [
  { key: "reached_all", label: "reached all, share", unit: "share", of: (outcome) => Number(isEverywhere(outcome)) },
  { key: "hops", label: "hops", unit: "ratio", of: ({ hops }) => hops }
]

/** Sums up the values of a variant, of which there is at least one. */
export const toRow = (variant: Variant, outcomes: ReadonlyArray<Outcome>, curve: Curve): Row => ({
  variant,
  runs: outcomes.length,
  valid: outcomes.length,
  complete: Arr.countBy(outcomes, isEverywhere),
  figures: Object.fromEntries(
    [...main, ...others].map(({ key, measure = measureMean, of }) => [key, measure(outcomes.map(of))])
  ),
  curve
})

const formatShare = (share: number, what: string): ReadonlyArray<string> =>
  share === 0 ? [] : [`${Number((100 * share).toPrecision(6))} % ${what}`]

/** The facts of a heading. A heading drops a whole clause if it varies, so each clause has one fact. */
const clausesOf = (options: Resolved): ReadonlyArray<string> => [
  plural(options.node_count, "node", "nodes"),
  plural(options.values, "value", "values"),
  ...Arr.fromNullishOr(fanoutOf(options)).map((fanout) => `fanout ${Range.format(fanout)}`),
  `${typeof options.topology === "string" ? options.topology : "own"} topology`,
  ...(options.topology === "random" ? [`degree ${Range.format(options.degree)}`] : []),
  describeLatency(options),
  ...formatShare(options.loss, "loss"),
  ...formatShare(deadCountOf(options) / options.node_count, "dead")
]

const toColumn = ({ key, label, unit }: Definition): Column => ({ key, label, unit })

/** No column shows that the default of K differs between topologies. */
const warnOfDefaultFanout = (options: ReadonlyArray<Resolved>): ReadonlyArray<string> =>
  new Set(options.map((one) => fanoutOf(one) === undefined)).size > 1
    ? [`K is ${defaultFanout} in the topology total, but all neighbours in the others; give --fanout to use one K`]
    : []

/** The comparison of these rows. Its heading has what the options of all variants share. */
export const toComparison = (options: ReadonlyArray<Resolved>, rows: ReadonlyArray<Row>): Comparison => ({
  heading: `spread: ${describeCommon(options.map(clausesOf))}`,
  of: "values",
  rows,
  mainColumns: main.map(toColumn),
  otherColumns: others.map(toColumn),
  warnings: warnOfDefaultFanout(options)
})

/** The summary of a variant in JSON: how many values it has, their median coverage, and each other figure. */
export const toJsonSummary = ({ figures, runs }: Row): object => ({
  values: runs,
  ...Record.map(figures, ({ max, mean, min, standardError }) => ({ mean, min, max, standard_error: standardError })),
  coverage_median: figures["coverage_median"]?.mean
})
