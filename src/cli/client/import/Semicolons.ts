/**
 * The columns that `;` begins in a row. `192.0.2.2 ; allow` has a second column, although `Lines` cuts that column off
 * like a comment, so that no form takes it for further addresses. Such a row does not make a table of the list, because
 * a stray quote in a comment would then break the list.
 *
 * A `;` within a `#` comment begins a column only below a line such as `# IP address; Action`. Only words tell that
 * header from the title `# A list; daily`, so both count: a needless refusal costs a flag, but a missed header blocks
 * an allowed address.
 */
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Stream from "effect/Stream"
import type * as Process from "../../Process.ts"
import { isDShieldRow, type Layout, plain } from "./line/Layout.ts"
import * as Lines from "./line/Lines.ts"
import { type Cells, splitLine } from "./table/Csv.ts"

/** The number of the last line above `firstRow` that has a `;` after other text. */
export const findHeaderLine = (
  text: Lines.Text,
  firstRow: Lines.Line | undefined
): Effect.Effect<number | undefined, Process.UsageError> =>
  Lines.readRaw(text).pipe(
    Stream.flattenIterable,
    Stream.take((firstRow?.number ?? 1) - 1),
    Stream.zipWithIndex,
    Stream.filter(([raw]) => /[^\s;]\s*;/.test(raw)),
    Stream.map(([, index]) => index + 1),
    Stream.runLast,
    Effect.map(Option.getOrUndefined)
  )

/** Whether a cell is the field of Spamhaus's DROP, such as `SBL1`. A known field is not unread text. */
export const isSpamhausField = (cell: string): boolean => /^SBL\d+$/.test(Lines.withoutComment(cell))

/** Whether a line has a `;` after white space, and outside a comment. */
export const beginsColumn = (line: Lines.Line): boolean => /^\s+;/.test(Lines.commentOf(line))

const spamhausWithComment = /^(\s+;\s*SBL\d+)\s*(?:#|\/\/).*/s

const splitRest = (rest: string): Cells => (rest.includes(";") ? splitLine(rest.slice(rest.indexOf(";") + 1), ";") : [])

/** The cells after the `;` of `192.0.2.2 ; allow`. Below a header, also those of `192.0.2.2 #7; allow`. */
export const cellsOf = (line: Lines.Line, { format, semicolonHeaderLine }: Layout): Cells => {
  if (!line.raw.includes(";")) return []
  const rest = (line.text.endsWith(";") ? ";" : "") + Lines.commentOf(line)
  if (semicolonHeaderLine !== undefined) return splitRest(rest)
  // A field of these formats may have a `;`, as in the name of a provider.
  const isInField = format === "dshield" ? isDShieldRow(line) : line.text.startsWith("{") && rest.endsWith("}")
  if (isInField || !beginsColumn(line)) return []
  return splitRest(Lines.commentOf(line).replace(spamhausWithComment, "$1"))
}

/** The unread text that follows a `;` in one cell of a table, as in `192.0.2.2 ; allow,2027-01-06`. */
export const remarksIn = (cell: string): Cells => {
  const line = cell.includes(";") ? Lines.parse(cell, 0) : undefined
  return line === undefined ? [] : cellsOf(line, plain).filter((text) => text !== "" && !isSpamhausField(text))
}
