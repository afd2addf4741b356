/**
 * The names of columns: from what the user types to an index, and back. A name is a heading, or a number from 1.
 */
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Result from "effect/Result"
import * as Stream from "effect/Stream"
import { printable, shorten } from "../../../../node/text/Untrusted.ts"
import * as Words from "../../../../node/text/Words.ts"
import * as Process from "../../../Process.ts"
import * as Output from "../../Output.ts"
import { hasDefanged } from "../line/Defanged.ts"
import type { Cells } from "./Csv.ts"
import { cleanHeading, isNumber, isSameHeading, ofList, type Shape } from "./Shape.ts"

/** The longest heading or value that a message shows in full. */
const maxShownLength = 60

/** Shows a heading or a value in quotes, shortened and with its control characters escaped. */
export const show = (text: string): string => Output.json(shorten(text, maxShownLength))

/** Whether a text can be part of a flag that a message suggests: it is short, and printing it does not change it. */
const isPasteable = (text: string): boolean =>
  text.length <= maxShownLength && printable(text) === text && !/[\t\n\uFFFD]/.test(text)

/** The most columns that a message lists. */
export const maxListedColumns = 100

const listColumns = (cells: ReadonlyArray<string>): string => {
  const listed = cells.slice(0, maxListedColumns).map((cell, index) => `${index + 1} ${show(cell)}`)
  const more = cells.length - listed.length
  return listed.join(", ") + (more > 0 ? ` and ${Words.number(more)} more` : "")
}

/** Says that a table has no such column, and which columns it has. */
const describeUnknown = (shape: Shape, name: string): string => {
  if (shape === ofList) return `the list has no column ${show(name)}, because no address is followed by a remark`
  const { firstRow, header } = shape
  const unknown = `the table has no column ${show(name)}`
  if (header !== undefined) {
    return `${unknown}; the headings on line ${header.firstLine} are ${listColumns(header.cells.map(cleanHeading))}`
  }
  if (firstRow === undefined) return `${unknown}, because it is empty`
  const example = `line ${firstRow.firstLine} has ${listColumns(firstRow.cells)}`
  return `${unknown}${isNumber(name) ? "" : ", and no header, so give the number of a column"}; ${example}`
}

/**
 * Resolves a name to the index of its column, or fails with a message. Digits mean a column number, even beyond
 * `shape.width`, since later rows may be wider. But digits beyond that width that match a heading, such as `2026`, mean
 * that heading.
 */
const find = (shape: Shape, name: string): Result.Result<number, string> => {
  const number = isNumber(name) ? Number(name) : 0
  const indices = shape.header?.cells.flatMap((cell, index) => (isSameHeading(name, cell) ? index : [])) ?? []
  if (number > 0 && (number <= shape.width || indices.length === 0)) return Result.succeed(number - 1)
  if (indices[0] === undefined) return Result.fail(describeUnknown(shape, name))
  if (indices.length === 1) return Result.succeed(indices[0])
  const numbers = Words.shortList(indices.map((index) => `${index + 1}`))
  return Result.fail(`columns ${numbers} have the heading ${show(name)}; give the number of the one that you mean`)
}

/**
 * Finds the index of the column that a flag names. A number means a column if the header or any of `rows` is wide
 * enough for it.
 */
export const locate = Effect.fnUntraced(function* (
  shape: Shape,
  rows: Stream.Stream<ReadonlyArray<{ readonly cells: Cells }>, Process.UsageError>,
  flag: string,
  name: string
): Effect.fn.Return<number, Process.UsageError> {
  const found = find(shape, name)
  // Read a row even if the name is unknown. An unclosed quote in the header would be the real mistake, and fails here.
  const index = Result.getOrElse(found, () => 0)
  const wideRow = Stream.runHead(Stream.filter(Stream.flattenIterable(rows), ({ cells }) => index < cells.length))
  const exists = Option.isSome(yield* wideRow) || index < Math.max(shape.width, shape.header?.cells.length ?? 0)
  if (exists && Result.isSuccess(found)) return index
  return yield* Process.usage(`${flag}: ${Result.isFailure(found) ? found.failure : describeUnknown(shape, name)}`)
})

/** The heading of a column, unless it is empty, is really a defanged address, or would mean another column. */
export const uniqueHeadingOf = (shape: Shape, index: number): string | undefined => {
  const heading = cleanHeading(shape.header?.cells[index] ?? "")
  if (heading === "" || hasDefanged(heading)) return undefined
  return Result.getOrUndefined(find(shape, heading)) === index ? heading : undefined
}

/** The label of a column in a message: its quoted heading, such as `"Blocked"`, or else its number. */
export const labelOf = (shape: Shape, index: number): string => {
  const heading = uniqueHeadingOf(shape, index)
  return heading === undefined ? `${index + 1}` : show(heading)
}

/** Lists the first few of these columns, and counts the rest. */
export const listLabels = (shape: Shape, indices: ReadonlyArray<number>): string =>
  // `labelOf` searches the whole header, so call it only for the columns that are printed.
  Words.shortList(indices.map((index, at) => (at < Words.maxListed ? labelOf(shape, index) : "")))

/** The name of a column in a suggested flag: its heading if that can be pasted into a shell, or else its number. */
export const nameOf = (shape: Shape, index: number): string => {
  const heading = uniqueHeadingOf(shape, index)
  return heading !== undefined && isPasteable(heading) && !/^-|=/.test(heading) ? heading : `${index + 1}`
}
