/**
 * Suggests `--column` for a refused table, from its first rows.
 */
import * as Shell from "../../../../node/text/Shell.ts"
import { beginsWithAddress, kindOf } from "../line/Addresses.ts"
import { hasDefanged } from "../line/Defanged.ts"
import * as Columns from "./Columns.ts"
import type { Cells, Row } from "./Csv.ts"
import type { Shape } from "./Shape.ts"

/** The columns of a row with an address. Those after a URL only describe the URL, as by who has reported it. */
const addressIndicesOf = (cells: Cells): ReadonlyArray<number> => {
  const url = cells.findIndex((cell) => cell.includes("://"))
  return cells.slice(0, url === -1 ? undefined : url).flatMap((cell, index) => (beginsWithAddress(cell) ? index : []))
}

/** A value for `--column`. */
export interface ColumnHint {
  readonly name: string
  /** It ends with its flag, so that the flag can be copied. */
  readonly text: string
}

/** Undefined if the sample shows that `--column` would not help. */
export const find = (shape: Shape, column: number | undefined, sample: ReadonlyArray<Row>): ColumnHint | undefined => {
  if (shape.width === 1 && shape.header === undefined) return undefined
  const [first = [], ...others] = sample.map(({ cells }) => addressIndicesOf(cells)).filter(({ length }) => length > 0)
  const hasEntries = (index: number): boolean => {
    const cells = sample.map((row) => row.cells[index] ?? "")
    // A column that repeats a few addresses names the list's sources. `source.ip` above IP addresses is a heading.
    const isVaried = 2 * new Set(cells.filter(beginsWithAddress)).size > sample.length
    const hasHeading = kindOf(cells[0] ?? "") === "domain" && kindOf(cells[1] ?? "") === "ip"
    return isVaried && !hasHeading && others.every((indices) => indices.includes(index))
  }
  const [index, ...more] = first.filter(hasEntries)
  // If the leftmost addresses are ruled out, later columns may only describe them.
  if (index === undefined || index !== first[0]) return undefined
  // If `import` has read this column already, the refusal is due to an invalid row, which may pass for the header.
  const hasInvalidRow = others.length + 1 < sample.length || shape.header?.cells.some(hasDefanged)
  const isRead = column === undefined ? index === 0 && hasInvalidRow : index === column
  if (isRead || more.includes(column ?? -1)) return undefined
  const labels = Columns.listLabels(shape, [index, ...more])
  const name = Columns.nameOf(shape, index)
  const flag = `--column ${Shell.quote(name)}`
  const text =
    more.length > 0
      ? `it is a table, and its columns ${labels} have addresses; name the one that you mean, as with ${flag}`
      : `it is a table; to import its column ${labels}, add ${flag}`
  return { name, text }
}
