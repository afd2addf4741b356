/**
 * Tells a table from a list that merely has separators in it, as in the comment of `192.0.2.1 # scanner, seen twice`.
 * `Shape` finds a separator in both.
 */
import * as Result from "effect/Result"
import { isAddress } from "../line/Addresses.ts"
import * as Forms from "../line/Forms.ts"
import type { Layout } from "../line/Layout.ts"
import { commentOf, type Line } from "../line/Lines.ts"
import { type Row, splitLine } from "./Csv.ts"
import { isComment, type Shape } from "./Shape.ts"

/** Whether a comment would hide the last column of a row, as in `192.0.2.1,#7,allow`. */
const hidesColumn = (line: Line, separator: string): boolean => {
  const comment = commentOf(line).trimStart()
  // `Semicolons` finds the columns of `192.0.2.1 ; 7 ; allow` without a table.
  if (!comment.includes(separator) || (separator === ";" && comment.startsWith(";"))) return false
  const cells = splitLine(line.raw, separator)
  return cells.length > 2 && isAddress(cells[0] ?? "")
}

/** A comment is prose if a space follows its separator, and hosts files indent their comments with tabs. */
export const isProse = (row: Row, separator: string): boolean =>
  isComment(row) && (separator === "\t" || row.raw.includes(`${separator} `))

/** Whether a comment has a separator, as `#7,allow` does, and is not spaced like the prose `# scanner, twice`. */
const hasCellsInComment = (line: Line, separator: string): boolean => {
  const comment = commentOf(line).trimStart()
  return comment.includes(separator) && !(/^[#/;]+\s/.test(comment) && comment.includes(`${separator} `))
}

/** Whether the header names several columns, and is no title or comment that happens to have a separator. */
const hasHeadings = ({ header, separator }: Shape, sample: ReadonlyArray<Line>): boolean => {
  if (header === undefined || header.cells.filter((cell) => cell !== "").length < 2) return false
  // Below `IP ; Action`, the `;` begins no comment. A header that is a comment may be prose: see `Semicolons`.
  if (separator === ";" && !isComment(header)) return true
  if (header.cells.length > 2 && sample.some((line) => hidesColumn(line, separator))) return true
  if (isProse(header, separator)) return false
  const hasCells = (line: Line): boolean =>
    line.text.includes(separator) || (separator !== ";" && hasCellsInComment(line, separator))
  return sample.some((line) => isAddress(line.fields[0] ?? "") && hasCells(line))
}

/**
 * Whether a list has columns between separators, judged by its first lines. If these have no unread text, the list is a
 * table only if `--where` needs one to test a comment, and `Semicolons` does not provide the columns.
 */
export const isTable = (
  shape: Shape,
  layout: Layout,
  sample: ReadonlyArray<Line>,
  mayTestComment: boolean
): boolean => {
  if (layout.format !== "plain" && layout.format !== "hosts") return false
  if (layout.hasQuotedCells || hasHeadings(shape, sample)) return true
  const remarked = sample.filter((line) => Result.getOrUndefined(Forms.read(line, layout))?.remark)
  if (remarked.length === 0) return mayTestComment && shape.width > 1
  // A last separator ends no column, as in nginx's `192.0.2.1 1;`.
  return 2 * remarked.filter(({ text }) => text.slice(0, -1).includes(shape.separator)).length > remarked.length
}
