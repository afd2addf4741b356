/**
 * Lists whose remarks are aligned with tabs, as the access lists of mail servers are. The number of tabs depends on the
 * length of the address, so the same remark would lie in column 2, 3 or 4, and no `--where` could choose all its rows.
 */
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Stream from "effect/Stream"
import type * as Process from "../../../Process.ts"
import { beginsWithAddress } from "../line/Addresses.ts"
import { sink } from "../line/Hosts.ts"
import type { Text } from "../line/Lines.ts"
import type { Row } from "./Csv.ts"
import { isComment, readData, type Shape } from "./Shape.ts"

/** The index of the first cell after the address. In a hosts line, the address is the name after the sink. */
const restIndexOf = ({ cells }: Row, column: number | undefined): number => {
  const addressIndex = column ?? cells.findIndex((cell) => beginsWithAddress(cell) && !sink.test(cell))
  return Math.max(0, addressIndex) + 1
}

/** Drops the empty cells after the address of a row. */
export const collapse = (row: Row, column: number | undefined): Row => {
  const restIndex = restIndexOf(row, column)
  return { ...row, cells: row.cells.filter((cell, index) => index < restIndex || cell !== "") }
}

/**
 * The shape of a list once its runs of tabs are collapsed. Undefined if the empty cells may be columns: the list has a
 * header, or a row has two cells with text after its address. A comment that passes for the header counts as a row.
 */
export const findAligned = Effect.fnUntraced(function* (
  text: Text,
  shape: Shape,
  column: number | undefined
): Effect.fn.Return<Shape | undefined, Process.UsageError> {
  const { firstRow, header, separator } = shape
  const hasTwoRemarks = (row: Row): boolean => row.cells.slice(restIndexOf(row, column)).filter(Boolean).length > 1
  if (separator !== "\t" || (header !== undefined && (!isComment(header) || hasTwoRemarks(header)))) return undefined
  const wideRow = yield* readData(text, shape).pipe(
    Stream.flattenIterable,
    Stream.filter(hasTwoRemarks),
    Stream.runHead
  )
  if (Option.isSome(wideRow)) return undefined
  const first = firstRow && collapse(firstRow, column)
  const width = Math.min(shape.width, firstRow === undefined ? 1 : restIndexOf(firstRow, column) + 1)
  return { separator, header: header && collapse(header, column), firstRow: first, width }
})
