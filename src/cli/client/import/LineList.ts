/**
 * Reads a list without separators, line by line. Its columns are the addresses of a line, its remark, and any cells
 * that `Semicolons` finds after them.
 */
import * as Result from "effect/Result"
import * as Stream from "effect/Stream"
import type { Finding, Pass, Row } from "./Findings.ts"
import * as Forms from "./line/Forms.ts"
import * as Layout from "./line/Layout.ts"
import * as Lines from "./line/Lines.ts"
import * as Semicolons from "./Semicolons.ts"
import * as Columns from "./table/Columns.ts"
import type { Cells } from "./table/Csv.ts"

/** Splits a line into its columns. An invalid line has a remark too, so that `--where` can leave the line out. */
export const cellsOf = ({ text }: Lines.Line, outcome: Forms.Outcome): Cells => {
  const remark = Result.isSuccess(outcome) ? outcome.success.remark : Lines.dropFields(text, 1)
  return remark === "" ? [text] : [text.slice(0, -remark.length).trimEnd(), remark]
}

/** The finding for a section heading. */
export const toSection = (text: string, place: string): Finding => ({
  _tag: "SectionHeading",
  message: `${place}: ${Columns.show(text)}`
})

/** The finding for a text that is a section heading wherever it is. Undefined for any other text. */
export const findSection = (text: string, place: string): Finding | undefined =>
  Layout.isSectionHeading(text) ? toSection(text, place) : undefined

/** The row of a line, or its section heading. */
export const toRow = (line: Lines.Line, layout: Layout.Layout, place: string): Row | Finding => {
  const outcome = Forms.read(line, layout)
  const own = cellsOf(line, outcome)
  const further = Semicolons.cellsOf(line, layout)
  const cells = further.length === 0 ? own : own.concat(further)
  const unread = cells.map((cell, at) =>
    at === 0 || (at >= own.length && Semicolons.isSpamhausField(cell)) ? "" : cell
  )
  const isDueToHeader = further.some(Boolean) && !Semicolons.beginsColumn(line)
  const semicolonHeaderLine = isDueToHeader ? layout.semicolonHeaderLine : undefined
  const read: Row["read"] = () =>
    Result.map(outcome, ({ addresses, warning }) => ({ addresses, warning, remark: "", unread, semicolonHeaderLine }))
  const { text } = line
  const isHeader = line.number === layout.header?.number
  return findSection(text, place) ?? { _tag: "Row", place, text, isHeader, cells, read }
}

/** The rows of a text. */
export const read = (text: Lines.Text, layout: Layout.Layout): Pass<Row | Finding> =>
  Stream.map(Lines.read(text), (lines) => lines.map((line) => toRow(line, layout, `line ${line.number}`)))
