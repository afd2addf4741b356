/**
 * Aligns text in columns, for tables in a terminal.
 */

/** A column of a table. A cell that is longer than `width` is not cut, and moves the later cells to the right. */
export interface Column {
  readonly width: number
  readonly align: "left" | "right"
}

/** A column whose cells begin at its left edge. */
export const left = (width: number): Column => ({ width, align: "left" })

/** A column whose cells end at its right edge, as numbers do. */
export const right = (width: number): Column => ({ width, align: "right" })

/** The length of the longest cell. */
export const widthOf = (cells: ReadonlyArray<string>): number => Math.max(0, ...cells.map(({ length }) => length))

/** Formats one row of a table. The last column also serves all further cells. */
export const formatRow = (columns: ReadonlyArray<Column>, cells: ReadonlyArray<string>, gap = ""): string =>
  cells
    .map((cell, index) => {
      const { align, width } = columns[index] ?? columns.at(-1) ?? left(0)
      return align === "left" ? cell.padEnd(width) : cell.padStart(width)
    })
    .join(gap)
    .trimEnd()

/** Formats a table whose columns are aligned on the left, and are as wide as their longest cells. */
export const formatTable = (rows: ReadonlyArray<ReadonlyArray<string>>): ReadonlyArray<string> => {
  const columns = (rows[0] ?? []).map((_, index) => left(widthOf(rows.map((row) => row[index] ?? ""))))
  return rows.map((row) => formatRow(columns, row, "  "))
}
