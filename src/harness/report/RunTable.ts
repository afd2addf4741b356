/**
 * The table of several runs: one row per run, then the mean, minimum and maximum of each column. Figures are formatted
 * as in the text report of a single run.
 */
import * as Arr from "effect/Array"
import * as Columns from "../../node/text/Columns.ts"
import * as Finding from "../checker/Finding.ts"
import { advice } from "../checker/propagation/Traceability.ts"
import type { Report } from "../checker/Report.ts"
import * as StormWarning from "../checker/storm/StormWarning.ts"
import * as Kinds from "./Kinds.ts"
import { shortenSentence } from "./PlainText.ts"
import * as TextReport from "./TextReport.ts"
import { type Outline, outline as outlineOf, type Statistics, statistics } from "./Summary.ts"
import { type Figure, format } from "./Figure.ts"
import * as Figures from "./Figures.ts"
import * as Terminal from "./Terminal.ts"
import * as Words from "../../node/text/Words.ts"

/** What the table needs of a run. It is plain data, so a worker thread can send it. */
export interface Run {
  readonly outline: Outline
  readonly figures: ReadonlyArray<Figure>
}

/** Reduces the report of a run to what the table needs. */
export const runOf = (report: Report): Run => ({ outline: outlineOf(report), figures: Figures.of(report) })

/** The column of one figure. */
interface Column extends Omit<Figure, "value"> {
  /** The two lines of its header. */
  readonly head: readonly [string, string]
  /** Wide enough for most figures. A longer one still has a space before it. */
  readonly width: number
}

/** Formats a number of a column. The mean of large counts needs no decimals. */
const formatCell = ({ unit }: Column, value: number): string =>
  format({ unit, value: unit === "count" && Math.abs(value) >= 100 ? Math.round(value) : value })

const messages: Column = {
  key: "messages_per_request",
  label: "messages per request",
  unit: "ratio",
  head: ["messages", "per request"],
  width: 11
}

const stableLatencyColumns: ReadonlyArray<Column> = [
  { key: "stable_latency_median", label: "stable latency, median", unit: "ms", head: ["stable,", "median"], width: 11 },
  {
    key: "stable_latency_at_most",
    label: "stable latency, at most",
    unit: "ms",
    head: ["stable,", "at most"],
    width: 11
  }
]

const broadcastColumns: ReadonlyArray<Column> = [
  messages,
  ...stableLatencyColumns,
  { key: "coverage", label: "coverage", unit: "share", head: ["", "coverage"], width: 8 }
]

/** For workloads other than broadcast, the columns are the checker's figures. */
const checkerColumns = ({ figures }: Outline): ReadonlyArray<Column> => [
  messages,
  ...Object.keys(figures).map((name): Column => {
    const figure = Figures.ofChecker(name)
    const words = figure.label.split(" ")
    const last = words.pop() ?? ""
    return { ...figure, head: [words.join(" "), last], width: 6 }
  })
]

/** The columns depend only on the workload, because the header is printed before the later runs have ended. */
const columnsOf = (outline: Outline): ReadonlyArray<Column> =>
  outline.workload === "broadcast"
    ? broadcastColumns
    : [...checkerColumns(outline), ...(Figures.hasStableValues(outline) ? stableLatencyColumns : [])]

const seedWidth = 4
const verdictWidth = "NOT VALID, NOT COMPLETE".length

/** Formats one line of the table. A column is at least as wide as its header and its `width`. */
const formatCells = (
  name: string,
  verdict: string,
  columns: ReadonlyArray<Column>,
  cells: ReadonlyArray<string>
): string =>
  Columns.formatRow(
    [
      Columns.right(seedWidth),
      Columns.left(1 + verdictWidth),
      ...columns.map(({ head, width = 0 }) => Columns.right(Math.max(width, Columns.widthOf(head))))
    ],
    [name, ` ${verdict}`, ...cells],
    " "
  )

const valueOf = ({ figures }: Run, column: Column): number | undefined =>
  figures.find(({ key }) => key === column.key)?.value

/** For each column, one statistic over the runs that have its figure. */
const cellsOf = (
  runs: ReadonlyArray<Run>,
  columns: ReadonlyArray<Column>,
  of: keyof Statistics
): ReadonlyArray<string> =>
  columns.map((column) => {
    const values = runs.flatMap((run) => valueOf(run, column) ?? [])
    return values.length === 0 ? "—" : formatCell(column, statistics(values)[of])
  })

/** The header of a table whose first row is this run. */
export const header = (outline: Outline): ReadonlyArray<string> => {
  const columns = columnsOf(outline)
  return [
    formatCells(
      "",
      "",
      columns,
      columns.map(({ head: [line] }) => line)
    ),
    formatCells(
      "seed",
      "verdict",
      columns,
      columns.map(({ head: [, line] }) => line)
    )
  ]
}

/** The columns as data, for the overview page: each with its name, its formatter, and its number for each run. */
export const columnData = (runs: ReadonlyArray<Run>) => {
  const [first] = runs
  return (first === undefined ? [] : columnsOf(first.outline)).map((column) => ({
    name: column.label,
    text: (value: number) => formatCell(column, value),
    numbers: runs.map((run) => valueOf(run, column))
  }))
}

const stableLatencyLegend =
  "Stable latency is the time from the acknowledgement of a value to the last read without it."

const broadcastLegend = (outlines: ReadonlyArray<Outline>): string =>
  [
    stableLatencyLegend,
    // An outline has no reads, so any run that failed may have a node that did not keep a value.
    outlines.every(({ complete, valid }) => valid === true && complete)
      ? "Coverage is the share of the nodes that learned a value."
      : "Coverage is the share of the nodes that received a value: it counts messages, not what nodes kept.",
    ...(outlines.every((outline) => "spread" in outline)
      ? []
      : [`It is a dash if the run's values cannot be traced; ${advice}.`]),
    ...(outlines.some(({ convergence_checked }) => convergence_checked === false)
      ? ["A run that was aborted before its final reads completed has a dash as its coverage."]
      : []),
    ...(outlines.some(({ storm }) => storm !== undefined) ? ["After a message storm, these figures are dashes."] : [])
  ].join(" ")

/** Explains the columns whose names are not self-explanatory. */
export const legend = (outlines: ReadonlyArray<Outline>): string => {
  const [first] = outlines
  if (first === undefined) return ""
  if (first.workload === "broadcast") return broadcastLegend(outlines)
  const meanings = Object.keys(first.figures)
    .flatMap((name) => {
      const meaning = Figures.meaning(name)
      return meaning === undefined ? [] : [`${Figures.ofChecker(name).label}: ${meaning}`]
    })
    .join("; ")
  return Figures.hasStableValues(first) ? `${meanings}. ${stableLatencyLegend}` : meanings
}

/** The row of a run. */
export const row = (run: Run): string => {
  const { outline } = run
  const columns = columnsOf(outline)
  return formatCells(
    String(outline.seed),
    // The longest verdict would take a third of the terminal.
    TextReport.verdictOf(outline.valid, outline.complete).replace("validity unknown", "unknown"),
    columns,
    cellsOf([run], columns, "mean")
  )
}

/**
 * The kinds of warning of a run that passed. The warnings' own sentences cite requests, which a table does not show. A
 * message storm is left out, because it is logged as soon as its run ends.
 */
const formatWarnings = ({ complete, findings = [], valid }: Outline): ReadonlyArray<string> => {
  const names = valid === true && complete ? findings.map(Finding.nameOf) : []
  return Arr.difference(Arr.dedupe(names), [StormWarning.kind]).map((name) =>
    [name, ...Arr.fromNullishOr(Kinds.meaning(name))].join(": ")
  )
}

/**
 * What the rows have no room for: why a verdict is unknown, the warnings of runs that passed, and faults that had no
 * effect. Each sentence says how many runs it concerns. `shown` is a run whose whole report follows.
 */
export const notes = (outlines: ReadonlyArray<Outline>, shown?: Outline): ReadonlyArray<string> => {
  const all = outlines.flatMap((outline) => {
    const { ineffective_faults = [], seed, unknown_reason: reason } = outline
    const isNewReason = reason !== undefined && reason !== shown?.unknown_reason
    const texts = [
      ...(isNewReason ? [`the validity is unknown: ${shortenSentence(reason)}`] : []),
      ...formatWarnings(outline),
      ...ineffective_faults.map(({ text }) => text)
    ]
    return texts.map((text) => ({ seed, text }))
  })
  return Object.entries(Arr.groupBy(all, ({ text }) => text)).map(
    ([text, same]) => `in ${Words.plural(same.length, "run", "runs")}, ${text} (first with seed ${same[0].seed})`
  )
}

/**
 * The lines below the rows. `runs` is the number requested; if fewer are `done`, the runs were interrupted.
 * `shown` is a run whose whole report follows.
 */
export const footer = (done: ReadonlyArray<Run>, runs: number, shown?: Outline): ReadonlyArray<string> => {
  const outlines = done.map(({ outline }) => outline)
  const [first] = outlines
  if (first === undefined) return []
  const columns = columnsOf(first)
  const meanings = legend(outlines)
  const count = (isGood: (outline: Outline) => boolean) =>
    `${Words.number(outlines.filter(isGood).length)} of ${Words.number(outlines.length)}`
  const total =
    outlines.length === runs
      ? `${Words.number(runs)} runs`
      : `interrupted after ${Words.number(outlines.length)} of ${Words.number(runs)} runs`
  return [
    "",
    formatCells("mean", "", columns, cellsOf(done, columns, "mean")),
    formatCells("min", "", columns, cellsOf(done, columns, "min")),
    formatCells("max", "", columns, cellsOf(done, columns, "max")),
    "",
    ...(meanings === "" ? [] : [...Terminal.wrap(meanings, Terminal.terminalWidth), ""]),
    ...notes(outlines, shown).flatMap((note) => Terminal.entry("warning: ", note)),
    `${total}: valid ${count(({ valid }) => valid === true)}, complete ${count(({ complete }) => complete)}`
  ]
}
