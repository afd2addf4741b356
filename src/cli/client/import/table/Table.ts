/**
 * Reads a list as a table, as `import` does with `--column` or `--where`.
 */
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Result from "effect/Result"
import * as Stream from "effect/Stream"
import * as Process from "../../../Process.ts"
import { beginsWithAddress } from "../Addresses.ts"
import { hasDefanged } from "../Defanged.ts"
import * as Layout from "../Layout.ts"
import * as LineList from "../LineList.ts"
import * as Lines from "../Lines.ts"
import type { List, Placed, Reading, TableView } from "../List.ts"
import * as ListLines from "../ListLines.ts"
import type { Source } from "../Source.ts"
import * as Survey from "../Survey.ts"
import * as Verdicts from "../Verdicts.ts"
import * as Columns from "./Columns.ts"
import { type Row, splitLine } from "./Csv.ts"
import * as Shape from "./Shape.ts"
import * as Where from "./Where.ts"

/** The values of `--column` and `--where`. */
export interface Query {
  /** The name of the column with the addresses. Without it, a row is read like a line of a list. */
  readonly column: string | undefined
  readonly conditions: ReadonlyArray<Where.Condition>
}

type Rows = TableView["rows"]

/** A table in which the user's columns were found. */
interface Table {
  readonly shape: Shape.Shape
  readonly column: number | undefined
  readonly conditions: ReadonlyArray<Where.Located>
  readonly allRows: Rows
}

const filter = (rows: Rows, predicate: (row: Row) => boolean): Rows =>
  Stream.map(rows, (chunk) => chunk.filter(predicate))

/** Reads up to the first row that meets the predicate. */
const hasRow = (rows: Rows, predicate: (row: Row) => boolean): Effect.Effect<boolean, Process.UsageError> =>
  rows.pipe(Stream.flattenIterable, Stream.filter(predicate), Stream.runHead, Effect.map(Option.isSome))

/** Finds the index of a column. A number means a column if the header or any row of data is wide enough for it. */
const locate = Effect.fnUntraced(function* (shape: Shape.Shape, allRows: Rows, flag: string, name: string) {
  const [found, headerLine] = [Columns.find(shape, name), shape.header?.firstLine ?? 0]
  if (Result.isFailure(found)) {
    // An unclosed quote in the header would be the real mistake, and reading the header reports it.
    yield* hasRow(allRows, (row) => row.firstLine >= headerLine)
    return yield* Process.usage(`${flag}: ${found.failure}`)
  }
  const index = found.success
  const hasColumn = (row: Row): boolean =>
    index < row.cells.length && (row.firstLine === headerLine || Shape.isData(shape, row))
  if (index < shape.width || (yield* hasRow(allRows, hasColumn))) return index
  return yield* Process.usage(`${flag}: ${Columns.describeUnknown(shape, name)}`)
})

/** A whole row as one line of a list. */
const asLine = ({ firstLine, raw }: Row): Lines.Line | undefined => Lines.parse(raw.replaceAll("\n", " "), firstLine)

const toSurveyed = ({ cells, raw }: Row): Survey.Row => ({ text: Lines.withoutComment(raw), split: () => cells })

/** Reads each line of a cell like a line of a list. Returns undefined if the cell is empty. */
const readCell = (cell: string): ListLines.Outcome | undefined => {
  const lines = cell.split("\n").flatMap((text) => Lines.parse(text, 0) ?? [])
  const outcomes = lines.map((line) => ListLines.read(line, Layout.plain))
  if (outcomes.length < 2) return outcomes[0]
  return Result.map(Result.all(outcomes), (all) => ({
    addresses: all.flatMap(({ addresses }) => addresses),
    warning: all.find(({ warning }) => warning !== undefined)?.warning
  }))
}

const readAddresses = ({ column, shape }: Table, layout: Layout.Layout, row: Row): ListLines.Outcome => {
  const line = column === undefined ? asLine(row) : undefined
  const outcome = line === undefined ? readCell(row.cells[column ?? 0] ?? "") : ListLines.read(line, layout)
  return outcome ?? Result.fail(`has no address in column ${Columns.labelOf(shape, column ?? 0)}`)
}

/** `--column` says where the addresses are. Without it, the format is detected as for the lines of a list. */
const detectLayout = Effect.fnUntraced(function* ({ allRows, column, shape }: Table) {
  if (column !== undefined) return Layout.plain
  const rows = filter(allRows, (row) => Shape.isData(shape, row))
  const { format } = yield* Layout.detect(Stream.map(rows, (chunk) => chunk.flatMap((row) => asLine(row) ?? [])))
  const layout: Layout.Layout = { format, header: shape.header && asLine(shape.header) }
  return layout
})

/** Reports a comment, a title or the header, if the user may expect it to be imported. */
const checkNonDataRow = ({ column = 0, conditions, shape }: Table, row: Row): ListLines.Outcome | undefined => {
  const [{ cells, firstLine }, headerLine = 0] = [row, shape.header?.firstLine]
  const cell = cells[column] ?? ""
  if (firstLine <= headerLine && hasDefanged(cell)) return ListLines.refuseDefanged(cell)
  if (firstLine === headerLine || !beginsWithAddress(cell) || !Where.matches(conditions, cells)) return undefined
  return ListLines.leaveOut([], [cell], firstLine < headerLine ? "is above the header" : "is in a comment")
}

/** Refuses a row that fails the conditions of `--where`, if it may have been meant to meet them. */
const checkFilteredOutRow = ({ conditions, shape }: Table, { cells }: Row): ListLines.Outcome | undefined => {
  if (Where.matchesIfShifted(conditions, cells, shape)) {
    return Result.fail("has more cells than the header, and meets --where if they have shifted; quote its separators")
  }
  return Where.matchesIfDecoded(conditions, cells)
    ? Result.fail("is not UTF-8, so --where cannot compare it; save the table as UTF-8")
    : undefined
}

/**
 * Refuses rows that have become part of a quoted cell. If a stray quote opens a cell, and a later quote such as that
 * in `rack 19"` closes it, the file is still valid CSV.
 */
const checkSwallowed = ({ column = 0, shape }: Table, row: Row): ListLines.Outcome | undefined => {
  if (row.lastLine === row.firstLine || shape.width === 1 || row.cells[column]?.includes("\n")) return undefined
  const lines = row.raw.split("\n").map((line) => splitLine(line, shape.separator))
  const swallowed = lines.slice(1).flatMap((cells) => (cells.length === shape.width ? (cells[column] ?? []) : []))
  const addresses = swallowed.filter(beginsWithAddress).join(" ")
  const reason = `${Columns.show(addresses)} is within a quoted cell that ends on line ${row.lastLine}; check the quotes`
  return addresses === "" ? undefined : Result.fail(reason)
}

const begin = (table: Table, layout: Layout.Layout, policy: Survey.Policy): Reading => {
  const { allRows, conditions, shape } = table
  const misses = conditions.length > 0 ? new Where.Misses(shape, conditions) : undefined
  const applyVerdict = Verdicts.makeFilter(policy)
  const read = (row: Row): { readonly outcome: ListLines.Outcome | undefined } => {
    if (!Shape.isData(shape, row)) return { outcome: checkNonDataRow(table, row) }
    const isMatch = Where.matches(conditions, row.cells)
    misses?.add(row.cells, isMatch)
    if (!isMatch) return { outcome: checkFilteredOutRow(table, row) }
    return applyVerdict(toSurveyed(row), readAddresses(table, layout, row))
  }
  const readPlaced = (row: Row): ReadonlyArray<Placed> =>
    [read(row), { outcome: checkSwallowed(table, row) }].flatMap(({ outcome, ...rest }) =>
      outcome === undefined ? [] : { ...rest, outcome, place: `line ${row.firstLine}` }
    )
  return {
    outcomes: Stream.map(allRows, (chunk) => chunk.flatMap(readPlaced)),
    summarise: () => misses?.describe() ?? []
  }
}

const describe = ({ header, separator }: Shape.Shape): string =>
  `a table, separated by ${separator === "\t" ? "tabs" : `"${separator}"`}, ` +
  (header === undefined ? "without a header" : `with a header on line ${header.firstLine}`)

/** Finds the columns that the user has named, and reads ahead to find the layout. */
export const open = Effect.fnUntraced(function* (
  source: Source,
  query: Query
): Effect.fn.Return<List, Process.UsageError> {
  const names = [query.column ?? [], query.conditions.map(({ name }) => name)].flat()
  const shape = yield* Shape.detect(source, names, query.column)
  // The line reader refuses such an input as HTML or as Apache's rules. That helps more than an error about a missing
  // column.
  if (Layout.beginsWithTag(shape.firstRow?.raw.trim() ?? "")) return yield* LineList.open(source)
  const allRows = Shape.readRows(source, shape)
  const column = query.column === undefined ? undefined : yield* locate(shape, allRows, "--column", query.column)
  const conditions = yield* Effect.forEach(query.conditions, (condition) =>
    Effect.map(locate(shape, allRows, "--where", condition.name), (index) => ({ ...condition, index }))
  )
  const table: Table = { shape, column, conditions, allRows }
  const layout = yield* detectLayout(table)
  const rows = filter(allRows, (row) => Shape.isData(shape, row) && Where.matches(conditions, row.cells))
  const survey = new Survey.Survey({ column, conditions, headings: shape.header?.cells ?? [], shape })
  yield* Stream.runForEach(rows, (chunk) => Effect.sync(() => chunk.forEach((row) => survey.add(toSurveyed(row)))))
  const policy = survey.conclude()
  return {
    format: layout.format,
    description: describe(shape),
    table: { shape, column, rows },
    begin: () => begin(table, layout, policy)
  }
})
