/**
 * The page of a comparison: a table of all figures, the infection curves, and a chart of each figure against the first
 * parameter, with one line for each value of the other parameters.
 */
import * as Arr from "effect/Array"
import * as Record from "effect/Record"
import plotting from "../../../build/page/Plots.js.txt"
import sorting from "../../../build/page/Sorting.js.txt"
import { printable } from "../../node/text/Untrusted.ts"
import { capitalize } from "../../node/text/Words.ts"
import type { Column } from "../report/Figure.ts"
import { toLogPositions } from "../report/page/Axes.ts"
import { chartCredit } from "../report/page/Credit.ts"
import { badge, document, escape, json, sentence } from "../report/page/Html.ts"
import { sortableCell, sortableTable, warningParagraphs } from "../report/page/Overview.ts"
import type { CurveLine, Plot, PlotData } from "../report/page/PlotData.ts"
import type { Measure } from "../report/Statistics.ts"
import * as Rows from "./Rows.ts"
import * as Variant from "./Variant.ts"

/** The command that made a comparison, and where it wrote the runs. */
export interface Origin {
  readonly command: string
  /** The relative URL of the page of the runs in the row with this index. Default: the rows have no pages. */
  readonly pageOf?: (index: number) => string
}

const hasPassedAllRuns = ({ complete, runs, passed = runs, valid }: Rows.Row): boolean =>
  valid === runs && complete === runs && passed === runs

/** The values of a parameter in the order of a chart's axis: numbers ascending, and texts as they were given. */
const valuesOf = (rows: ReadonlyArray<Rows.Row>, name: string): ReadonlyArray<string | number> => {
  const values = [...new Set(rows.map(({ variant }) => variant[name] ?? ""))]
  return values.toSorted((a, b) => (typeof a === "number" && typeof b === "number" ? a - b : 0))
}

const curvesOf = (rows: ReadonlyArray<Rows.Row>): ReadonlyArray<CurveLine> =>
  rows.flatMap(({ curve, variant }) =>
    curve === undefined ? [] : [{ ...curve, label: printable(Variant.format(variant) || "coverage") }]
  )

const placeOnAxis = (values: ReadonlyArray<string | number>): Pick<PlotData, "positions" | "scale"> => {
  if (!values.every((value) => typeof value === "number")) {
    return { scale: "named", positions: values.map((_, index) => index) }
  }
  const positions = toLogPositions(values)
  return positions === undefined ? { scale: "linear", positions: values } : { scale: "logarithmic", positions }
}

/** The ends of a vertical bar: the range, or two standard errors, cut off where no value of `spread` can lie. */
const barOf = ({ max, mean, min, standardError }: Measure, { unit }: Column): readonly [low: number, high: number] =>
  standardError === undefined
    ? [min, max]
    : [Math.max(0, mean - 2 * standardError), Math.min(mean + 2 * standardError, unit === "share" ? 1 : Infinity)]

const plotDataOf = (comparison: Rows.Comparison, columns: ReadonlyArray<Column>): PlotData => {
  const [name = ""] = Rows.namesOf(comparison)
  const values = valuesOf(comparison.rows, name)
  const lines = Object.entries(
    Arr.groupBy(comparison.rows, ({ variant }) => Variant.format(Record.remove(variant, name)))
  ).map(([label, rows]) => ({ label, rowAt: new Map(rows.map((row) => [row.variant[name], row])) }))
  const plotOf = (column: Column): Plot => ({
    unit: column.unit,
    lines: lines.map(({ label, rowAt }) => ({
      label: printable(label || column.label),
      points: values.map((value) => {
        const row = rowAt.get(value)
        const measure = row?.figures[column.key]
        if (row === undefined || measure === undefined) return null
        const [low, high] = barOf(measure, column)
        return { mean: measure.mean, low, high, text: Rows.formatMeasure(row, column).join(" ").trim() }
      })
    }))
  })
  return {
    name: printable(name),
    ...placeOnAxis(values),
    labels: values.map((value) => printable(String(value))),
    plots: columns.map(plotOf),
    curves: curvesOf(comparison.rows)
  }
}

const tableOf = (comparison: Rows.Comparison, columns: ReadonlyArray<Column>, pageOf: Origin["pageOf"]): string => {
  const { of = "runs", rows } = comparison
  const names = Rows.namesOf(comparison)
  const counts = Rows.countsOf(comparison)
  const ranks = names.map((name) => new Map(valuesOf(rows, name).map((value, rank) => [value, rank])))
  const cellsOf = (row: Rows.Row, index: number): ReadonlyArray<string> => [
    ...names.map((name, at) => {
      const value = row.variant[name] ?? ""
      const text = escape(String(value))
      const isLink = pageOf !== undefined && at === 0
      const content = isLink ? `<a href="${escape(pageOf(index))}">${text}</a>` : text
      return sortableCell(`<span class="row-name">${content}</span>`, ranks[at]?.get(value))
    }),
    ...counts.map((count) => {
      const text = Rows.formatCount(row, count)
      return sortableCell(of === "runs" ? badge(row[count.field] === row.runs, text) : text, row[count.field])
    }),
    ...columns.map((column) => {
      const [mean, interval] = Rows.formatMeasure(row, column)
      return sortableCell(`${mean} <small>${interval}</small>`, row.figures[column.key]?.mean)
    })
  ]
  return sortableTable([...names, ...[...counts, ...columns].map(({ label }) => label)], rows.map(cellsOf))
}

const verdictOf = ({ rows }: Rows.Comparison): string => {
  const count = Arr.countBy(rows, hasPassedAllRuns)
  const goal = rows[0]?.passed === undefined ? "valid and complete" : "passed"
  return `<span class="verdict">${badge(count === rows.length, `${count} of ${rows.length} ${goal} in every run`)}</span>`
}

const curveSection = `<section><h2>Infection curve</h2>
<p>The mean share of the live nodes that have received a value, against the time since its first node got it.</p>
<div id="curves" role="img" aria-label="coverage against time"></div></section>`

/** Renders the page. With an `origin`, it shows the command, and each row links to its runs. */
export const render = (comparison: Rows.Comparison, origin?: Origin): string => {
  const { heading, mainColumns, of = "runs", otherColumns, rows, warnings } = comparison
  const columns = [...mainColumns, ...otherColumns]
  const names = Rows.namesOf(comparison)
  // Without a parameter, there is nothing to plot a figure against.
  const plotted = names.length === 0 ? [] : columns
  const chartOf = ({ label }: Column): string =>
    `<section><h2>${escape(capitalize(label))}</h2><div class="plot" role="img" aria-label="${escape(`${label} against ${names[0]}; the table has the numbers`)}"></div></section>`
  const bars = `<p>A vertical bar is ${of === "runs" ? "the range over the runs" : "± two standard errors"}.</p>`
  return document(
    `maelstrom-gossip, ${names.length === 0 ? Rows.formatSize(comparison) : `${names.join(" and ")} compared`}`,
    `<header>
<h1>${Rows.formatSize(comparison)} ${of === "runs" ? verdictOf(comparison) : ""}</h1>
<p>${sentence(heading)}</p>
${origin === undefined ? "" : `<pre>${escape(origin.command)}</pre>`}
${warningParagraphs(warnings)}
</header>
<section><h2>Variants</h2><p>Click a column header to sort by it. ${origin?.pageOf === undefined ? "" : "The first cell of a row links to its runs. "}${escape(Rows.legend(comparison, columns))}</p>
${tableOf(comparison, columns, origin?.pageOf)}</section>
${rows.some(({ curve }) => curve !== undefined) ? curveSection : ""}
<div class="plots">${plotted.map(chartOf).join("\n")}</div>
<footer>${plotted.length === 0 ? "" : bars}${chartCredit}</footer>
<script type="application/json" id="data">${json(plotDataOf(comparison, plotted))}</script>`,
    { programs: [sorting, plotting] }
  )
}
