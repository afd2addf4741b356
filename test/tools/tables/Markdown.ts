/**
 * Markdown tables, laid out as the formatter would.
 */
import { strictEqual } from "node:assert"

/** The cells of a row. */
export type Row = ReadonlyArray<string>

/** A table. */
export const table = (head: Row, rows: ReadonlyArray<Row>): string => {
  for (const row of rows) strictEqual(row.length, head.length, `the row "${row[0]}" does not fit its table's columns`)
  const widths = head.map((_, column) => Math.max(3, ...[head, ...rows].map((row) => row[column]?.length ?? 0)))
  const line = (cells: Row) => `| ${cells.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join(" | ")} |`
  return [line(head), line(widths.map((width) => "-".repeat(width))), ...rows.map(line)].join("\n")
}

/** The cells of a table, without its header. */
export const rows = (text: string): ReadonlyArray<Row> =>
  [...text.matchAll(/^\| (?<cells>.*) \|$/gm)]
    .slice(2)
    .map(({ groups }) => (groups?.["cells"] ?? "").split(" | ").map((cell) => cell.trim()))
