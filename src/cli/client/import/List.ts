/**
 * A list of addresses. `open` chooses its reader, and `read` makes entries of the rows that `--where` chooses. Neither
 * looks at what the words of a row mean.
 */
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import * as Issue from "../../../node/protocol/Issue.ts"
import type { Value } from "../../../node/protocol/Value.ts"
import { Key } from "../../../service/map/Messages.ts"
import * as Process from "../../Process.ts"
import { type Finding, invalid, type Pass, type Reading, type Row } from "./Findings.ts"
import { beginsWithAddress, clearHostBits, expand } from "./line/Addresses.ts"
import * as Forms from "./line/Forms.ts"
import * as Layout from "./line/Layout.ts"
import * as Lines from "./line/Lines.ts"
import * as LineList from "./LineList.ts"
import * as Semicolons from "./Semicolons.ts"
import type { Source } from "./Source.ts"
import * as StringArray from "./StringArray.ts"
import * as Table from "./Table.ts"
import * as Columns from "./table/Columns.ts"
import { isProse, isTable } from "./table/Separators.ts"
import * as Shape from "./table/Shape.ts"
import * as Tabs from "./table/Tabs.ts"
import * as Where from "./table/Where.ts"

/** The values of `--column` and `--where`. */
export interface Query {
  readonly column: string | undefined
  readonly conditions: ReadonlyArray<Where.Condition>
}

/** How an address becomes an entry: the key is `prefix` plus the address, and the value is `value`. */
export interface Template {
  readonly prefix: string
  readonly value: Value
  /** Whether `198.51.100.7/24` is stored as `198.51.100.0/24`. Default: such a line is invalid. */
  readonly masksHostBits?: boolean
}

/** A list whose reader is chosen, and in which the user's columns were found. */
export interface List {
  readonly format: Layout.Format
  /** Names the format for the user. */
  readonly description: string
  /** Undefined unless the list is read as a table. */
  readonly table?: Table.Table
  readonly rows: Pass<Row | Finding>
  readonly conditions: ReadonlyArray<Where.Located>
}

type Opening = Effect.fn.Return<Omit<List, "conditions">, Process.UsageError>

/** The line reader knows no headings, and has columns beyond the second only where `;` begins them. */
const needsTable = ({ column, conditions }: Query, hasSemicolonColumns = false): boolean =>
  column !== undefined ||
  conditions.some(({ name }) => !(hasSemicolonColumns ? Shape.isNumber(name) : /^\s*[12]\s*$/.test(name)))

const openArray = Effect.fnUntraced(function* (source: Source, query: Query): Opening {
  if (needsTable(query)) {
    return yield* Process.usage("the input is a JSON array of strings, and no table; leave out --column and --where")
  }
  return { format: "array", description: Layout.formats.array, rows: yield* StringArray.read(source) }
})

/** The header of a table, even if it is a comment, but not if it is prose. */
const headerOf = ({ header, separator }: Shape.Shape): Layout.Layout["header"] =>
  header === undefined || isProse(header, separator)
    ? undefined
    : { number: header.firstLine, fields: Lines.fieldsOf(header.cells.join()) }

const openText = Effect.fnUntraced(function* (source: Source, query: Query): Opening {
  const text = Lines.decode(source)
  const names = [query.column ?? [], query.conditions.map(({ name }) => name)].flat()
  const shape = yield* Shape.detect(text, names, query.column)
  const sample = yield* Lines.sample(text)
  // `--column` says where the addresses are, so the first line is enough: it shows a page of HTML.
  const found = yield* Layout.detect(query.column === undefined ? Lines.read(text) : Stream.make(sample.slice(0, 1)))
  const firstRow = sample.find((line) => Result.getOrUndefined(Forms.read(line, found))?.addresses.length)
  const semicolonHeaderLine = yield* Semicolons.findHeaderLine(text, firstRow)
  const { format } = found
  const layout = { ...found, semicolonHeaderLine }
  const hasSemicolonColumns = sample.some((line) => Semicolons.cellsOf(line, found).length > 0)
  const mayTestComment = names.length > 0 && semicolonHeaderLine === undefined && !hasSemicolonColumns
  const isTabular = needsTable(query, hasSemicolonColumns) || isTable(shape, layout, sample, mayTestComment)
  if (Layout.isMarkup(format) || !isTabular) {
    return { format, description: Layout.describe(layout), rows: LineList.read(text, layout) }
  }
  const data = Shape.readData(text, shape)
  const column = query.column === undefined ? undefined : yield* Columns.locate(shape, data, "--column", query.column)
  const aligned = yield* Tabs.findAligned(text, shape, column)
  const table: Table.Table = {
    shape: aligned ?? shape,
    column,
    layout: column === undefined ? { ...layout, header: headerOf(shape) } : Layout.plain,
    isAligned: aligned !== undefined
  }
  return { format, description: Table.describe(shape), table, rows: Table.read(text, table) }
})

/** The shape by which the columns of a list are named. */
export const shapeOf = ({ table }: Pick<List, "table">): Shape.Shape => table?.shape ?? Shape.ofList

/** Reads ahead to find the format of a list, and the columns that the user has named. */
export const open = Effect.fnUntraced(function* (source: Source, query: Query) {
  const isArray = yield* StringArray.begins(source)
  const list = yield* isArray ? openArray(source, query) : openText(source, query)
  const rows = Stream.map(list.rows, (chunk) => chunk.filter((row) => row._tag === "Row"))
  // To refuse a page as HTML helps more than an error about a missing column.
  const conditions = yield* Effect.forEach(Layout.isMarkup(list.format) ? [] : query.conditions, (condition) =>
    Effect.map(Columns.locate(shapeOf(list), rows, "--where", condition.name), (index) => ({ ...condition, index }))
  )
  return { ...list, conditions } satisfies List
})

const decodeKey = Schema.decodeResult(Key)

const toEntries = (place: string, reading: Reading, { prefix, value }: Template): ReadonlyArray<Finding> => {
  const { addresses, warning } = reading
  const findings: Array<Finding> = addresses.length === 0 ? [] : [{ _tag: "ChosenRow", reading }]
  for (const written of addresses) {
    for (const address of expand(written)) {
      const key = decodeKey(prefix + address)
      if (Result.isSuccess(key)) findings.push({ _tag: "Entry", entry: { place, key: key.success, value } })
      else findings.push(invalid(place, Issue.format(key.failure.issue, ["key"])))
    }
  }
  if (warning !== undefined) findings.push({ _tag: "Warning", message: `${place}: ${warning}` })
  return findings
}

const readChosen = ({ place, read }: Row, template: Template): ReadonlyArray<Finding> => {
  const outcome = read()
  if (Result.isFailure(outcome)) return [invalid(place, outcome.failure)]
  const reading = outcome.success
  const ambiguous = reading.addresses.find((address) => clearHostBits(address) !== undefined)
  if (ambiguous === undefined) return toEntries(place, reading, template)
  if (!template.masksHostBits) return [{ _tag: "HostBits" }, invalid(place, Forms.explainHostBits(ambiguous))]
  const addresses = reading.addresses.map((address) => clearHostBits(address) ?? address)
  return [{ _tag: "HostBits" }, ...toEntries(place, { ...reading, addresses }, template)]
}

/** Whether a row has an address, even if the row is invalid. */
const hasAddress = (row: Row): boolean =>
  row.cells.some(beginsWithAddress) || Result.getOrUndefined(row.read())?.addresses[0] !== undefined

/** One pass over a list. */
export const read = (list: List, template: Template): Pass =>
  Stream.suspend(() => {
    const { conditions, rows } = list
    const shape = shapeOf(list)
    const matches = new Where.Matches(conditions)
    const isHeading = (row: Row) => Layout.isPhraseWithColon(row.text, list.table !== undefined) && !hasAddress(row)
    let isBelowAddress = false
    const findingsOf = (row: Row): ReadonlyArray<Finding> => {
      if (!isBelowAddress) isBelowAddress = hasAddress(row)
      else if (isHeading(row)) return [LineList.toSection(row.text, row.place)]
      const isChosen = Where.matches(conditions, row.cells)
      if (!row.isHeader) matches.add(row.cells, isChosen)
      if (isChosen) return readChosen(row, template)
      const reason = Where.explainNearMiss(conditions, row.cells, shape)
      return reason === undefined ? [] : [invalid(row.place, reason)]
    }
    const readChunk = (chunk: ReadonlyArray<Row | Finding>): ReadonlyArray<Finding> => {
      // A plain loop, because `flatMap` takes as long as reading the rows.
      const findings: Array<Finding> = []
      for (const row of chunk)
        for (const finding of row._tag === "Row" ? findingsOf(row) : [row]) findings.push(finding)
      return findings
    }
    return Stream.concat(
      Stream.map(rows, readChunk),
      Stream.sync(() => matches.describe(shape))
    )
  })
