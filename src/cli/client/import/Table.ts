/**
 * Reads a list as a table, whose cells may be quoted and may span lines.
 */
import * as Result from "effect/Result"
import * as Stream from "effect/Stream"
import { type Finding, invalid, type Pass, type Reading, type Row } from "./Findings.ts"
import { addressLike, beginsWithAddress } from "./line/Addresses.ts"
import { hasDefanged } from "./line/Defanged.ts"
import * as Forms from "./line/Forms.ts"
import * as Layout from "./line/Layout.ts"
import * as Lines from "./line/Lines.ts"
import * as LineList from "./LineList.ts"
import * as Semicolons from "./Semicolons.ts"
import * as Columns from "./table/Columns.ts"
import * as Csv from "./table/Csv.ts"
import * as Shape from "./table/Shape.ts"
import * as Tabs from "./table/Tabs.ts"

/** How to read the rows of a table. */
export interface Table {
  readonly shape: Shape.Shape
  /** The index of the column that `--column` names. Without it, a row is read like a line of a list. */
  readonly column: number | undefined
  readonly layout: Layout.Layout
  /** Whether a run of tabs after an address is one separator. */
  readonly isAligned: boolean
}

type Outcome = Result.Result<Reading, string>

const noAddress = ({ shape }: Table, column: number): Outcome =>
  Result.fail(`has no address in column ${Columns.labelOf(shape, column)}`)

/** Reads each line of one cell like a line of a list. All other cells are unread. */
const readCell = (table: Table, cells: Csv.Cells, column: number): Outcome => {
  const lines = (cells[column] ?? "").split("\n").flatMap((text) => Lines.parse(text, 0) ?? [])
  if (lines.length === 0) return noAddress(table, column)
  return Result.map(Result.all(lines.map((line) => Forms.read(line, Layout.plain))), (all) => ({
    addresses: all.flatMap(({ addresses }) => addresses),
    warning: all.find(({ warning }) => warning !== undefined)?.warning,
    remark: [
      ...all.flatMap(({ remark }) => remark || []),
      ...lines.flatMap(({ raw }) => Semicolons.remarksIn(raw))
    ].join(" "),
    unread: cells.map((cell, index) => (index === column ? "" : cell))
  }))
}

/** Reads a row like a line of a list, since a form such as `0.0.0.0,a.example` takes several cells. */
const readFirstCells = (table: Table, { cells, firstLine }: Csv.Row): Outcome => {
  const joined = cells.join(table.shape.separator).replaceAll("\n", " ")
  const line = Lines.parse(joined, firstLine)
  if (line === undefined) return noAddress(table, 0)
  return Result.map(Forms.read(line, table.layout), ({ addresses, remark, warning }) => {
    // Offsets count from the start of `line.text`, which lacks the tabs of leading empty cells.
    const readLength = line.text.length - remark.length
    let end = joined.trimStart().length - joined.length - 1
    let restOfCell = ""
    const unread = cells.map((cell) => {
      const start = end + 1
      end = start + cell.length
      if (start >= readLength) return cell
      restOfCell = [line.text.slice(readLength, Math.max(0, end)), ...Semicolons.remarksIn(cell)].join(" ").trim()
      return ""
    })
    return { addresses, warning, remark: restOfCell, unread }
  })
}

/** The line of a row that has white space, but no separator. */
const lineOf = ({ cells: [cell = "", second] }: Csv.Row): Lines.Line | undefined =>
  second === undefined && /\s/.test(cell) && !cell.includes("\n") ? Lines.parse(cell, 0) : undefined

/** In a row without a separator, the remark is column 2, as in a list. */
const splitRemark = ({ layout }: Table, row: Csv.Row, line: Lines.Line | undefined): Csv.Row => {
  const outcome = line && Forms.read(line, layout)
  return line && outcome && Result.isSuccess(outcome) ? { ...row, cells: LineList.cellsOf(line, outcome) } : row
}

const readData = (table: Table, whole: Csv.Row, place: string, text: string): Row | Finding => {
  const line = (table.column ?? 0) === 0 ? lineOf(whole) : undefined
  if (line !== undefined && Semicolons.beginsColumn(line)) return LineList.toRow(line, table.layout, place)
  const row = splitRemark(table, table.isAligned ? Tabs.collapse(whole, table.column) : whole, line)
  const column = table.column ?? (row.cells[0]?.includes("\n") ? 0 : undefined)
  const read = (): Outcome => (column === undefined ? readFirstCells(table, row) : readCell(table, row.cells, column))
  return { _tag: "Row", place, text, cells: row.cells, read }
}

/** Reports a comment, a title or the header, if the user may expect it to be imported. */
const checkNonData = ({ column = 0, shape }: Table, row: Csv.Row, place: string): Finding | undefined => {
  const cell = row.cells[column] ?? ""
  const headerLine = shape.header?.firstLine ?? 0
  if (row.firstLine <= headerLine && hasDefanged(cell)) return invalid(place, Forms.explainDefanged(cell))
  const isTitle = row.firstLine < headerLine
  const isMistyped = isTitle && addressLike.test(cell.replace(/[^\w.-].*/s, ""))
  if (row.firstLine === headerLine || !(beginsWithAddress(cell) || isMistyped)) return undefined
  const warning = Forms.warnOf([cell], isTitle ? "is above the header" : "is in a comment")
  return { _tag: "Warning", message: `${place}: ${warning}` }
}

/**
 * Refuses rows that have become part of a quoted cell. If a stray quote opens a cell, and a later quote such as that
 * in `rack 19"` closes it, the file is still valid CSV. A line of prose differs by the space after its comma.
 */
const checkSwallowed = ({ column = 0, shape }: Table, row: Csv.Row, place: string): Finding | undefined => {
  if (row.lastLine === row.firstLine || shape.width === 1 || row.cells[column]?.includes("\n")) return undefined
  const isSpaced = (line: string): boolean => line[line.indexOf(shape.separator) + 1] === " "
  const [first = "", ...others] = row.raw.split("\n")
  const addresses = others
    .filter((line) => isSpaced(first) || !isSpaced(line))
    .map((line) => Csv.splitLine(line, shape.separator))
    .flatMap((cells) => (cells.length === shape.width ? (cells[column] ?? []) : []))
    .filter(beginsWithAddress)
    .join(" ")
  const reason = `${Columns.show(addresses)} is in a quoted cell that ends on line ${row.lastLine}; check the quotes`
  return addresses === "" ? undefined : invalid(place, reason)
}

const toRows = (table: Table, row: Csv.Row): ReadonlyArray<Row | Finding> => {
  const place = `line ${row.firstLine}`
  const text = Lines.withoutComment(row.raw)
  const own =
    LineList.findSection(text, place) ??
    (Shape.isData(table.shape, row) ? readData(table, row, place, text) : checkNonData(table, row, place))
  return [own, checkSwallowed(table, row, place)].filter((one) => one !== undefined)
}

/** The rows of a table. */
export const read = (text: Lines.Text, table: Table): Pass<Row | Finding> =>
  Stream.map(Csv.read(text, table.shape.separator), (chunk) => chunk.flatMap((row) => toRows(table, row)))

/** Names the shape of a table for the user. */
export const describe = ({ header, separator }: Shape.Shape): string =>
  `a table, separated by ${separator === "\t" ? "tabs" : `"${separator}"`}, ` +
  (header === undefined ? "without a header" : `with a header on line ${header.firstLine}`)
