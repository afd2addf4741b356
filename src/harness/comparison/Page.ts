/**
 * The page of a comparison: a table of all figures, and a chart of each figure against the first parameter, with one
 * line for each value of the other parameters.
 */
import * as Arr from "effect/Array"
import * as Record from "effect/Record"
import plotting from "../../../build/page/Plots.js.txt"
import sorting from "../../../build/page/Sorting.js.txt"
import { printable } from "../../node/text/Untrusted.ts"
import { capitalize } from "../../node/text/Words.ts"
import { chartCredit } from "../report/page/Credit.ts"
import { badge, document, escape, json, sentence } from "../report/page/Html.ts"
import { sortableCell, sortableTable } from "../report/page/Overview.ts"
import type { Plot, PlotData } from "../report/page/PlotData.ts"
import * as Rows from "./Rows.ts"
import * as Variant from "./Variant.ts"

/** The command that made a comparison, and where it wrote the runs. */
export interface Origin {
  readonly command: string
  /** The relative URL of the page of the runs in the row with this index. */
  readonly pageOf: (index: number) => string
}

const isPassed = ({ complete, runs, valid }: Rows.Row): boolean => valid === runs && complete === runs

/** The values of a parameter in the order of a chart's axis: numbers ascending, and texts as they were given. */
const valuesOf = (rows: ReadonlyArray<Rows.Row>, name: string): ReadonlyArray<string | number> => {
  const values = [...new Set(rows.map(({ variant }) => variant[name] ?? ""))]
  return values.toSorted((a, b) => (typeof a === "number" && typeof b === "number" ? a - b : 0))
}

const plotDataOf = (comparison: Rows.Comparison, columns: ReadonlyArray<Rows.Column>): PlotData => {
  const [name = ""] = Rows.namesOf(comparison)
  const values = valuesOf(comparison.rows, name)
  const lines = Object.entries(
    Arr.groupBy(comparison.rows, ({ variant }) => Variant.format(Record.remove(variant, name)))
  ).map(([label, rows]) => ({ label, rowAt: new Map(rows.map((row) => [row.variant[name], row])) }))
  const plotOf = (column: Rows.Column): Plot => ({
    unit: column.unit,
    lines: lines.map(({ label, rowAt }) => ({
      label: printable(label || column.label),
      points: values.map((value) => {
        const row = rowAt.get(value)
        const measure = row?.figures[column.key]
        if (row === undefined || measure === undefined) return null
        return { ...measure, text: Rows.formatMeasure(row, column).join(" ").trim() }
      })
    }))
  })
  return {
    name: printable(name),
    positions: values.map((value, index) => (typeof value === "number" ? value : index)),
    labels: values.map((value) => printable(String(value))),
    plots: columns.map(plotOf)
  }
}

const tableOf = (comparison: Rows.Comparison, columns: ReadonlyArray<Rows.Column>, origin?: Origin): string => {
  const { rows } = comparison
  const names = Rows.namesOf(comparison)
  const ranks = names.map((name) => new Map(valuesOf(rows, name).map((value, rank) => [value, rank])))
  const cellsOf = (row: Rows.Row, index: number): ReadonlyArray<string> => [
    ...names.map((name, at) => {
      const value = row.variant[name] ?? ""
      const text = escape(String(value))
      const isLink = origin !== undefined && at === 0
      return sortableCell(
        isLink ? `<a href="${escape(origin.pageOf(index))}">${text}</a>` : text,
        ranks[at]?.get(value)
      )
    }),
    ...[row.valid, row.complete].map((count) =>
      sortableCell(badge(count === row.runs, Rows.formatCount(count, row)), count)
    ),
    ...columns.map((column) => {
      const [mean, range] = Rows.formatMeasure(row, column)
      return sortableCell(`${mean} <small>${range}</small>`, row.figures[column.key]?.mean)
    })
  ]
  return sortableTable([...names, "valid", "complete", ...columns.map(({ label }) => label)], rows.map(cellsOf))
}

/** Renders the page. With an `origin`, it shows the command, and each row links to its runs. */
export const render = (comparison: Rows.Comparison, origin?: Origin): string => {
  const { heading, mainColumns, otherColumns, rows, warnings } = comparison
  const columns = [...mainColumns, ...otherColumns]
  const names = Rows.namesOf(comparison)
  const passedCount = Arr.countBy(rows, isPassed)
  const chartOf = ({ label }: Rows.Column): string =>
    `<section><h2>${escape(capitalize(label))}</h2><div class="plot" role="img" aria-label="${escape(`${label} against ${names[0]}; the table has the numbers`)}"></div></section>`
  return document(
    `maelstrom-gossip, ${names.join(" and ")} compared`,
    `<header>
<h1>${Rows.formatSize(comparison)} <span class="verdict">${badge(passedCount === rows.length, `${passedCount} of ${rows.length} valid and complete in every run`)}</span></h1>
<p>${sentence(heading)}</p>
${origin === undefined ? "" : `<pre>${escape(origin.command)}</pre>`}
${warnings.map((warning) => `<p><strong>Warning:</strong> ${escape(warning)}.</p>`).join("")}
</header>
<section><h2>Variants</h2><p>Click a column header to sort by it. ${origin === undefined ? "" : "The first cell of a row links to its runs. "}${escape(Rows.legend(comparison, columns))}</p>
${tableOf(comparison, columns, origin)}</section>
<div class="plots">${columns.map(chartOf).join("\n")}</div>
<footer><p>A vertical bar is the range over the runs.</p>${chartCredit}</footer>
<script type="application/json" id="data">${json(plotDataOf(comparison, columns))}</script>`,
    { programs: [sorting, plotting] }
  )
}
