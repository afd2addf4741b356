/**
 * Advice for a table whose addresses are not at the beginning of its lines. `--column` reads a table with separators.
 * If only spaces separate the columns, the advice is a command of awk.
 */
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import * as Stream from "effect/Stream"
import * as Shell from "../../../../node/text/Shell.ts"
import * as Words from "../../../../node/text/Words.ts"
import * as Actions from "../Actions.ts"
import { beginsWithAddress, isAddress, isRange, kindOf } from "../Addresses.ts"
import { hasDefanged } from "../Defanged.ts"
import { type Line, withoutComment } from "../Lines.ts"
import type { TableView } from "../List.ts"
import * as Columns from "../table/Columns.ts"
import type { Cells, Row } from "../table/Csv.ts"
import { asLine, readCell } from "../table/Table.ts"
import type { Advice, Adviser } from "./Adviser.ts"

/** A candidate for the address column. It is dropped as soon as a row has an address elsewhere, but not here. */
interface Column {
  readonly index: number
  readonly first: string
  /** Up to `sampleSize` distinct addresses. A column with only a few probably names the list's sources or tags. */
  readonly distinct: Set<string>
  /** Whether a later address is of the same kind as `first`. If not, `first` may be a heading such as `source.ip`. */
  repeatsKind: boolean
}

const sampleSize = 100

const format = "CSV or another table"

/**
 * The columns of a row that may hold the list's addresses. Columns after a URL are left out, because they usually
 * describe that URL: who reported it, or its host, which need not be bad as a whole.
 */
const candidatesOf = (cells: Cells, indices: ReadonlyArray<number>): ReadonlyArray<Column> => {
  const url = cells.findIndex((cell) => cell.includes("://"))
  return indices
    .filter((index) => url === -1 || index < url)
    .map((index) => ({ index, first: cells[index] ?? "", distinct: new Set([cells[index] ?? ""]), repeatsKind: false }))
}

/** Finds the columns that have the addresses of a list. Mutable. */
class AddressColumns {
  #columns: ReadonlyArray<Column> | undefined
  #leftmostIndex = Infinity
  #rowCount = 0

  /** Adds a row with addresses. `indices` are the cells that are addresses. */
  add(cells: Cells, indices: ReadonlyArray<number>): void {
    this.#rowCount++
    this.#leftmostIndex = Math.min(this.#leftmostIndex, indices[0] ?? 0)
    for (const column of this.#columns ?? []) {
      const cell = cells[column.index] ?? ""
      if (column.distinct.size < sampleSize) column.distinct.add(cell)
      column.repeatsKind ||= kindOf(cell) === kindOf(column.first)
    }
    const isKept = new Set(indices)
    this.#columns = this.#columns?.filter(({ index }) => isKept.has(index)) ?? candidatesOf(cells, indices)
  }

  /** The indices of the address columns. Empty if the `otherCount` rows without an address are the majority. */
  find(otherCount: number): ReadonlyArray<number> {
    const rowCount = this.#rowCount
    const fits = ({ distinct, first, repeatsKind }: Column): boolean =>
      2 * distinct.size > Math.min(rowCount, sampleSize) && (rowCount === 1 || repeatsKind || kindOf(first) === "ip")
    const indices = (this.#columns ?? []).filter(fits).map(({ index }) => index)
    // Advise nothing if the leftmost column with addresses was ruled out: later columns may only describe it.
    return indices[0] === this.#leftmostIndex && rowCount >= otherCount ? indices : []
  }
}

/** Removes the quotes of a word, and the `;` that ends a rule. */
const unwrap = (word: string): string => word.replaceAll(/^["']|["']?;?$/g, "")

/** Finds a row that may allow its address. Mutable. */
class AllowSuspicion {
  #rowCount = 0
  #denyCount = 0
  #allowingLine: number | undefined
  #undeniedLine: number | undefined

  add(lineNumber: number, cells: Cells, action: Actions.Action | undefined): void {
    this.#rowCount++
    if (action === "allow" || action === "exception" || cells.some(Actions.mayAllow)) this.#allowingLine ??= lineNumber
    if (action === "deny") this.#denyCount++
    else this.#undeniedLine ??= lineNumber
  }

  /** The first line that may allow. If at least half of the rows deny, a row that does not deny is suspect too. */
  findLine(): number | undefined {
    return this.#allowingLine ?? (2 * this.#denyCount >= this.#rowCount ? this.#undeniedLine : undefined)
  }
}

const isValidCell = (cell: string): boolean => {
  const outcome = beginsWithAddress(cell) ? readCell(cell) : undefined
  return outcome !== undefined && Result.isSuccess(outcome)
}

/** The advice to use `--column`. */
export interface ColumnAdvice extends Advice {
  /** Whether it names a column that has an address in every row. */
  readonly fitsAllRows: boolean
}

/** Advises `--column`. The flag ends the advice, so that it can be copied. */
export const adviseColumn = Effect.fnUntraced(function* ({
  column,
  rows,
  shape
}: TableView): Effect.fn.Return<ColumnAdvice | undefined> {
  if (shape.width === 1 && shape.header === undefined) return undefined
  const [actionOf, columns, suspicion] = [Actions.makeReader(), new AddressColumns(), new AllowSuspicion()]
  let [rowCount, laterColumnCount] = [0, 0]
  // The supposed header may really be an invalid row, so count it as a row without an address.
  let otherCount = shape.header === undefined ? 0 : 1
  // A header with a defanged address is really an invalid row, which `--column` would skip.
  let badLine = shape.header?.cells.some(hasDefanged) ? shape.header.firstLine : undefined
  let hasRange = false
  const add = (row: Row): void => {
    const [{ cells, firstLine }, line] = [row, asLine(row)]
    const bareCells = cells.map((cell) => unwrap(withoutComment(cell)))
    const action = line && actionOf(line, bareCells.join())
    const indices = cells.flatMap((cell, index) => (isValidCell(cell) ? index : []))
    rowCount++
    if ((indices[0] ?? 0) > 0) laterColumnCount++
    if (indices.length === 0) {
      otherCount++
      badLine ??= firstLine
      return
    }
    const firstTwo = indices.slice(0, 2).map((index) => cells[index])
    hasRange ||= firstTwo.length === 2 && isRange(firstTwo.join("-"))
    columns.add(cells, indices)
    suspicion.add(firstLine, bareCells, action)
  }
  const read = yield* Effect.result(Stream.runForEach(rows, (chunk) => Effect.sync(() => chunk.forEach(add))))
  const indices = Result.isSuccess(read) ? columns.find(otherCount) : []
  const [index, ...others] = indices
  if (index === undefined) {
    const mayHelp = column === undefined && 2 * laterColumnCount > rowCount
    const remedy = "if one column has the addresses, name it with --column"
    return mayHelp ? { format, remedy, fitsAllRows: false } : undefined
  }
  // `--column` would not help if `import` has already read this column: the refusal is then due to an invalid row.
  if (indices.includes(column ?? -1) || (index === 0 && badLine !== undefined)) return undefined
  const [flag, allowingLine] = [`--column ${Shell.quote(Columns.nameOf(shape, index))}`, suspicion.findLine()]
  const labels = Columns.listLabels(shape, indices)
  const orRanges = hasRange ? "if they are the ends of ranges, join them with a dash in one column; otherwise, " : ""
  const remedies = [
    badLine !== undefined && `line ${badLine} has no address, so mend it`,
    allowingLine !== undefined &&
      `line ${allowingLine} may allow its address, so you may need --where to choose the rows`,
    others.length > 0
      ? `columns ${labels} have addresses; ${orRanges}name the one that you mean, as with ${flag}`
      : `to import its column ${labels}, add ${flag}`
  ]
  return { format, remedy: remedies.filter(Boolean).join("; "), fitsAllRows: badLine === undefined }
})

const wordsOf = (text: string): Cells =>
  text
    .trim()
    .split(/[ \t]+/)
    .map(unwrap)

/** The adviser for columns between spaces. It splits lines as awk will, which knows no quotes and no allow rules. */
export const makeWordAdviser = (): Adviser => {
  const [actionOf, columns, suspicion] = [Actions.makeReader(), new AddressColumns(), new AllowSuspicion()]
  /** By column, a line that has no address, but whose cell the awk command would print anyway. */
  const badLines = new Map<number, number>()
  const addressCounts = new Set<number>()
  let otherCount = 0

  const add = (line: Line): void => {
    // If lines differ in their number of addresses, one column may miss entries, so there will be no advice.
    if (addressCounts.size > 1) return
    const [cells, action] = [wordsOf(line.raw), actionOf(line)]
    const indices = cells.flatMap((cell, index) => (isAddress(cell) ? index : []))
    if (indices.length === 0 && !line.fields.some(isAddress)) {
      otherCount++
      for (const [index, cell] of cells.entries()) if (/[.:]/.test(cell)) badLines.set(index, line.number)
      return
    }
    addressCounts.add(indices.length)
    columns.add(cells, indices)
    suspicion.add(line.number, wordsOf(line.text), action)
  }

  const advise: Adviser["advise"] = (awk) => {
    const indices = columns.find(otherCount)
    const [index = 0] = indices
    if (index === 0 || addressCounts.size > 1) return undefined
    const [number, badLine] = [index + 1, badLines.get(index)]
    if (badLine !== undefined)
      return { format, remedy: `its column ${number} has addresses, but not on line ${badLine}` }
    const allowingLine = suspicion.findLine()
    if (allowingLine !== undefined) {
      return { format, remedy: `line ${allowingLine} may allow its address, so first remove such lines` }
    }
    if (indices.length > 1) {
      const numbers = Words.shortList(indices.map((one) => `${one + 1}`))
      return { format, remedy: `columns ${numbers} have addresses, so cut out the one that you mean` }
    }
    const program = String.raw`!/^[ \t"\047]*([#;!]|\/\/)/ && $${number} ~ /[.:]/ { print $${number} }`
    return { format, remedy: `import its column ${number}`, command: awk(program) }
  }
  return { add, advise }
}
