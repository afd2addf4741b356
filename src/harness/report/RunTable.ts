/**
 * The table of several runs: one row per run, then the mean, minimum and maximum of each column. Figures are formatted
 * as in the text report of a single run.
 */
import * as Arr from "effect/Array"
import { isPassed } from "../checker/Judgement.ts"
import * as Columns from "../../node/text/Columns.ts"
import * as Words from "../../node/text/Words.ts"
import * as Challenge from "./ChallengeText.ts"
import * as Column from "./Column.ts"
import { type Column as FigureColumn, format } from "./Figure.ts"
import * as Figures from "./Figures.ts"
import * as RunWarnings from "./RunWarnings.ts"
import { isStarred, starLegend, type Statistics } from "./Statistics.ts"
import { measures, type Outline, type Run } from "./Summary.ts"
import * as Terminal from "./Terminal.ts"
import * as TextReport from "./TextReport.ts"

/** The column of one figure. */
export interface TableColumn extends FigureColumn {
  /** The two lines of its header. */
  readonly head: readonly [string, string]
  /** Wide enough for most figures. A longer one still has a space before it. */
  readonly width: number
}

/** Formats a number of a column. The mean of large counts needs no decimals. */
export const formatCell = ({ unit }: FigureColumn, value: number): string =>
  format({ unit, value: unit === "count" && Math.abs(value) >= 100 ? Math.round(value) : value })

const withWidth = (width: number, column: FigureColumn, head = Column.headerOf(column)): TableColumn => ({
  ...column,
  head,
  width
})

const messages = withWidth(11, Column.labelled("messages per request"))

const stableLatencyColumns: ReadonlyArray<TableColumn> = [
  withWidth(11, Column.labelled("stable latency, median"), ["stable,", "median"]),
  withWidth(11, Column.labelled("stable latency, at most"), ["stable,", "at most"])
]

/**
 * The columns that the user has chosen, or else those of the workload. They do not depend on the later runs, because
 * the header is printed before those have ended.
 */
export const columnsOf = (outline: Outline, chosen?: ReadonlyArray<FigureColumn>): ReadonlyArray<TableColumn> => {
  if (chosen !== undefined) return chosen.map((column) => withWidth(11, column))
  if (outline.workload === "broadcast")
    return [messages, ...stableLatencyColumns, withWidth(8, Column.labelled("coverage"))]
  return [
    messages,
    ...Object.keys(outline.figures).map((name) => withWidth(6, Column.ofChecker(name))),
    ...(Figures.hasStableValues(outline) ? stableLatencyColumns : [])
  ]
}

const seedWidth = 4
const verdictWidth = "NOT VALID, NOT COMPLETE".length

/** Formats one line of the table. A column is at least as wide as its header and its `width`. */
const formatLine = (
  name: string,
  verdict: string,
  columns: ReadonlyArray<TableColumn>,
  cellOf: (column: TableColumn) => string
): string =>
  Columns.formatRow(
    [
      Columns.right(seedWidth),
      Columns.left(1 + verdictWidth),
      ...columns.map(({ head, width }) => Columns.right(Math.max(width, Columns.widthOf(head))))
    ],
    [name, ` ${verdict}`, ...columns.map(cellOf)],
    " "
  )

/** The header of a table whose first row is this run. */
export const header = (outline: Outline, columns = columnsOf(outline)): ReadonlyArray<string> => [
  formatLine("", "", columns, ({ head }) => head[0]),
  formatLine("seed", "verdict", columns, ({ head }) => head[1])
]

/** The value of a figure in a run; undefined if the run lacks it. */
export const valueOf = ({ figures }: Run, column: FigureColumn): number | undefined =>
  figures.find(({ key }) => key === column.key)?.value

/** The row of a run. It has all figures of the run, also those for which the run does not count in the footer. */
export const row = (run: Run, columns = columnsOf(run.outline)): string => {
  const { complete, seed, valid } = run.outline
  // The longest verdict would take a third of the terminal.
  const verdict = !Challenge.isJudged(run.outline)
    ? TextReport.verdictOf(valid, complete).replace("validity unknown", "unknown")
    : Challenge.formatVerdict(run.outline)
  return formatLine(String(seed), verdict, columns, (column) => {
    const value = valueOf(run, column)
    return value === undefined ? "—" : formatCell(column, value)
  })
}

const coverageLegend = (outlines: ReadonlyArray<Outline>): ReadonlyArray<string> => [
  // An outline has no reads, so any run that failed may have a node that did not keep a value.
  outlines.every(isPassed)
    ? "Coverage is the share of the nodes that learned a value."
    : "Coverage is the share of the nodes that received a value: it counts messages, not what nodes kept.",
  ...(outlines.every((outline) => "spread" in outline) ? [] : ["It is a dash if the run's values cannot be traced."]),
  ...(outlines.some(({ convergence_checked }) => convergence_checked === false)
    ? ["A run that was aborted before its final reads completed has a dash as its coverage."]
    : []),
  ...(outlines.some(({ storm }) => storm !== undefined) ? ["After a message storm, these figures are dashes."] : [])
]

/** Explains the columns whose names are not self-explanatory. */
export const legend = (outlines: ReadonlyArray<Outline>, columns: ReadonlyArray<FigureColumn>): string =>
  [
    ...Column.explain(columns.filter(({ key }) => key !== "coverage")),
    ...(columns.some(({ key }) => key === "coverage") ? coverageLegend(outlines) : [])
  ].join(" ")

/** What the footer needs to know besides the runs. */
export interface FooterOptions {
  /** A run whose whole report follows. Default: none. */
  readonly shown?: Outline | undefined
  /** Default: the columns of the workload. */
  readonly columns?: ReadonlyArray<TableColumn>
}

/** The lines below the rows. `runs` is the number requested; if fewer are `done`, the runs were interrupted. */
export const footer = (done: ReadonlyArray<Run>, runs: number, options: FooterOptions = {}): ReadonlyArray<string> => {
  const outlines = done.map(({ outline }) => outline)
  if (!Arr.isArrayNonEmpty(outlines)) return []
  const { columns = columnsOf(outlines[0]), shown } = options
  const figures = measures(done)
  const hasStar = ({ key }: TableColumn): boolean => isStarred(figures[key], done.length)
  const lineOf = (of: keyof Statistics): string =>
    formatLine(of, "", columns, (column) => {
      const measure = figures[column.key]
      return measure === undefined ? "—" : formatCell(column, measure[of]) + (hasStar(column) ? "*" : "")
    })
  const meanings = [
    legend(outlines, columns),
    columns.some(hasStar) ? starLegend : "",
    ...Challenge.describeLimits(outlines)
  ]
    .filter((text) => text !== "")
    .join(" ")
  const count = (isGood: (outline: Outline) => boolean): string =>
    `${Words.number(outlines.filter(isGood).length)} of ${Words.number(outlines.length)}`
  const total =
    outlines.length === runs
      ? `${Words.number(runs)} runs`
      : `interrupted after ${Words.number(outlines.length)} of ${Words.number(runs)} runs`
  const passed = !Challenge.isJudged(outlines[0]) ? "" : `, passed ${count(Challenge.hasPassed)}`
  return [
    "",
    ...(["mean", "min", "max"] as const).map(lineOf),
    "",
    ...(meanings === "" ? [] : [...Terminal.wrap(meanings, Terminal.terminalWidth), ""]),
    ...RunWarnings.of(outlines, shown).flatMap((warning) => Terminal.entry("warning: ", warning)),
    `${total}: valid ${count(({ valid }) => valid === true)}, complete ${count(({ complete }) => complete)}${passed}`
  ]
}
