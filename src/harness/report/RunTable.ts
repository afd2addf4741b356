/**
 * The table of several runs: one row per run, then the mean, minimum and maximum of each column. Figures are formatted
 * as in the text report of a single run.
 */
import * as Arr from "effect/Array"
import * as Columns from "../../node/text/Columns.ts"
import * as Finding from "../checker/Finding.ts"
import * as StormWarning from "../checker/storm/StormWarning.ts"
import * as Kinds from "./Kinds.ts"
import { shortenSentence } from "./PlainText.ts"
import * as TextReport from "./TextReport.ts"
import { type Figure, type FigurePath, type Outline, type Summary, summarise, withoutEarlyCoverage } from "./Summary.ts"
import * as Figures from "./Figures.ts"
import * as Terminal from "./Terminal.ts"
import * as Words from "../../node/text/Words.ts"
import * as Traceability from "./Traceability.ts"

interface Column {
  readonly name: string
  /** The two lines of its header. */
  readonly head: readonly [string, string]
  readonly path: string
  readonly text: (value: number) => string
  /** Wide enough for most figures. A longer one still has a space before it. */
  readonly width: number
}

const ms = (value: number): string => `${Words.number(value)} ms`

/** Formats a checker's figure. The mean of large figures needs no decimals. */
const formatFigure = (value: number): string => (Math.abs(value) < 100 ? Figures.format(value) : Words.number(value))

const messages: Column = {
  name: "messages per request",
  head: ["messages", "per request"],
  path: "net.servers.msgs_per_op" satisfies FigurePath,
  text: (value) => Words.number(value, 2),
  width: 11
}

const stableLatencyColumns: ReadonlyArray<Column> = [
  {
    name: "stable latency, median",
    head: ["stable,", "median"],
    path: "set.stable_latencies.0.5" satisfies FigurePath,
    text: ms,
    width: 11
  },
  {
    name: "stable latency, at most",
    head: ["stable,", "at most"],
    path: "set.stable_latencies.1" satisfies FigurePath,
    text: ms,
    width: 11
  }
]

const broadcastColumns: ReadonlyArray<Column> = [
  messages,
  ...stableLatencyColumns,
  {
    name: "coverage",
    head: ["", "coverage"],
    path: "spread.coverage" satisfies FigurePath,
    text: Words.percent,
    width: 8
  }
]

/** For workloads other than broadcast, the columns are the checker's figures. */
const checkerColumns = ({ figures }: Outline): ReadonlyArray<Column> => [
  messages,
  ...Object.keys(figures).map((name): Column => {
    const words = Figures.label(name).split(" ")
    const last = words.pop() ?? ""
    return {
      name: Figures.label(name),
      head: [words.join(" "), last],
      path: `figures.${name}`,
      text: formatFigure,
      width: 6
    }
  })
]

const hasStableLatency = (outline: Outline): boolean => Figures.stableValuesOf(outline) !== undefined

/** The columns depend only on the workload, because the header is printed before the later runs have ended. */
const columnsOf = (outline: Outline): ReadonlyArray<Column> =>
  outline.workload === "broadcast"
    ? broadcastColumns
    : [...checkerColumns(outline), ...(hasStableLatency(outline) ? stableLatencyColumns : [])]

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

const summariseProven = (outlines: ReadonlyArray<Outline>): Summary =>
  summarise(outlines.map((outline) => ({ ...withoutEarlyCoverage(outline), figures: Figures.proven(outline) })))

const figureOf = (summary: Summary, path: string): Figure | undefined => new Map(Object.entries(summary)).get(path)

const cellsOf = (summary: Summary, columns: ReadonlyArray<Column>, of: keyof Figure): ReadonlyArray<string> =>
  columns.map(({ path, text }) => {
    const figure = figureOf(summary, path)
    return figure === undefined ? "—" : text(figure[of])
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
export const columnData = (outlines: ReadonlyArray<Outline>) => {
  const [first] = outlines
  const summaries = outlines.map((outline) => summariseProven([outline]))
  return (first === undefined ? [] : columnsOf(first)).map(({ name, path, text }) => ({
    name,
    text,
    numbers: summaries.map((summary) => figureOf(summary, path)?.mean)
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
      : [`It is a dash if the run's values cannot be traced; ${Traceability.advice}.`]),
    ...(outlines.some(({ convergence_checked }) => convergence_checked === false)
      ? ["A run that was aborted before its final reads completed has a dash as its coverage."]
      : [])
  ].join(" ")

/** Explains the columns whose names are not self-explanatory. */
export const legend = (outlines: ReadonlyArray<Outline>): string => {
  const [first] = outlines
  if (first === undefined) return ""
  if (first.workload === "broadcast") return broadcastLegend(outlines)
  const meanings = Object.keys(first.figures)
    .flatMap((name) => {
      const meaning = Figures.meaning(name)
      return meaning === undefined ? [] : [`${Figures.label(name)}: ${meaning}`]
    })
    .join("; ")
  return hasStableLatency(first) ? `${meanings}. ${stableLatencyLegend}` : meanings
}

/** The row of a run. */
export const row = (outline: Outline): string => {
  const columns = columnsOf(outline)
  return formatCells(
    String(outline.seed),
    // The longest verdict would take a third of the terminal.
    TextReport.verdictOf(outline.valid, outline.complete).replace("validity unknown", "unknown"),
    columns,
    cellsOf(summariseProven([outline]), columns, "mean")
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
    const isUntold = reason !== undefined && reason !== shown?.unknown_reason
    const texts = [
      ...(isUntold ? [`the validity is unknown: ${shortenSentence(reason)}`] : []),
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
 * The lines below the rows. `runs` is the number requested; if there are fewer outlines, the runs were interrupted.
 * `shown` is a run whose whole report follows.
 */
export const footer = (outlines: ReadonlyArray<Outline>, runs: number, shown?: Outline): ReadonlyArray<string> => {
  const [first] = outlines
  if (first === undefined) return []
  const columns = columnsOf(first)
  const summary = summariseProven(outlines)
  const meanings = legend(outlines)
  const count = (isGood: (outline: Outline) => boolean) =>
    `${Words.number(outlines.filter(isGood).length)} of ${Words.number(outlines.length)}`
  const total =
    outlines.length === runs
      ? `${Words.number(runs)} runs`
      : `interrupted after ${Words.number(outlines.length)} of ${Words.number(runs)} runs`
  return [
    "",
    formatCells("mean", "", columns, cellsOf(summary, columns, "mean")),
    formatCells("min", "", columns, cellsOf(summary, columns, "min")),
    formatCells("max", "", columns, cellsOf(summary, columns, "max")),
    "",
    ...(meanings === "" ? [] : [...Terminal.wrap(meanings, Terminal.terminalWidth), ""]),
    ...notes(outlines, shown).flatMap((note) => Terminal.entry("warning: ", note)),
    `${total}: valid ${count(({ valid }) => valid === true)}, complete ${count(({ complete }) => complete)}`
  ]
}
