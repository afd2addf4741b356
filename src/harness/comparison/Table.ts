/**
 * A comparison as a table for the terminal.
 */
import * as Columns from "../../node/text/Columns.ts"
import { headerOf } from "../report/Column.ts"
import type { Column } from "../report/Figure.ts"
import * as Terminal from "../report/Terminal.ts"
import * as Rows from "./Rows.ts"

/** A column as it is printed: two lines of header, and then one cell for each variant. */
type Cells = ReadonlyArray<string>

const alignRight = (cells: Cells): Cells => {
  const width = Columns.widthOf(cells)
  return cells.map((cell) => cell.padStart(width))
}

const figureCells = (rows: ReadonlyArray<Rows.Row>, column: Column): Cells => {
  const measures = rows.map((row) => Rows.formatMeasure(row, column))
  const means = alignRight(measures.map(([mean]) => mean))
  return [...headerOf(column), ...measures.map(([, interval], index) => `${means[index]} ${interval}`.trimEnd())]
}

/**
 * Formats a comparison for a terminal: one row for each variant, with its main figures.
 *
 * @category formatting
 * @since 0.11.0
 */
export const table = (comparison: Rows.Comparison): ReadonlyArray<string> => {
  const { heading, mainColumns, rows, warnings } = comparison
  const columns: ReadonlyArray<Cells> = [
    ...Rows.namesOf(comparison).map((name) =>
      ["", name, ...rows.map(({ variant }) => String(variant[name]))].map(Terminal.line)
    ),
    ...Rows.countsOf(comparison).map((count) =>
      alignRight([...headerOf(count), ...rows.map((row) => Rows.formatCount(row, count))])
    ),
    ...mainColumns.map((column) => figureCells(rows, column))
  ]
  const legend = Rows.legend(comparison, mainColumns)
  const lines = Array.from({ length: 2 + rows.length }, (_, line) => columns.map((cells) => cells[line] ?? ""))
  return [
    ...Terminal.paragraph(heading),
    "",
    ...Columns.formatTable(lines).filter((line) => line !== ""),
    ...(legend === "" ? [] : ["", ...Terminal.wrap(legend, Terminal.terminalWidth)]),
    ...warnings.flatMap((warning) => Terminal.entry("warning: ", warning))
  ]
}
