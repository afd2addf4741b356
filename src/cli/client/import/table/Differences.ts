/**
 * Warns if the imported rows of a table differ in a column that has only a few values, such as `Status` with `online`
 * and `offline`. The user may want only some of these rows, and `import` cannot know which. So the warning lists the
 * values, and suggests `--where`.
 *
 * If the user has already given `--where`, most columns need no warning. A column then gets one only if no condition
 * tests it, and its heading or a value has a word for allowing or denying.
 */
import { createHash } from "node:crypto"
import * as Result from "effect/Result"
import * as Shell from "../../../../node/text/Shell.ts"
import * as Words from "../../../../node/text/Words.ts"
import * as Actions from "../Actions.ts"
import type { Outcome } from "../ListLines.ts"
import * as Columns from "./Columns.ts"
import type { Cells } from "./Csv.ts"
import type { Shape } from "./Shape.ts"

/** A column with more distinct values than this is probably free text or data, and not a category to filter by. */
const maxValues = 5

/** The most columns that a spreadsheet has. Further cells are ignored, so that memory is bounded. */
const maxColumns = 16_384

/** The columns whose values are printed. The others are only named. */
const maxDescribedColumns = 5

/** A value in its first spelling, and how many rows have it. Mutable. */
interface Counted {
  readonly text: string
  count: number
}

interface Differing {
  readonly index: number
  /** The most frequent first. */
  readonly values: ReadonlyArray<Counted>
}

/** To bound memory, a value longer than this is compared by its hash, and only its beginning is stored. */
const maxKeptLength = 2 * Columns.maxShownLength

const keyOf = (cell: string): string =>
  cell.length > maxKeptLength ? createHash("sha256").update(cell.toLowerCase()).digest("base64") : cell.toLowerCase()

/** A V8 substring keeps its parent string alive, which here is a whole chunk of the input. */
const copy = (text: string): string => Buffer.from(text).toString()

const showValue = ({ count, text }: Counted): string => {
  const isPlain = Columns.isPasteable(text) && /^[^",()]+$/.test(text)
  return `${isPlain ? text : Columns.show(text)} (${Words.number(count)})`
}

/** Whether a cell may allow its row. `ofText` skips the first word as an address, unless a comma comes before it. */
const mayAllow = (cell: string, hasAddress = false): boolean =>
  Actions.mayAllow(cell) || (Actions.ofText(hasAddress ? cell : `,${cell}`) ?? "deny") !== "deny"

/** Counts the values in each column of the imported rows. Mutable. */
export class Differences {
  readonly #shape: Shape
  /** By column, the values that are not empty. It stops counting a column that has more than `maxValues`. */
  readonly #columns: Array<Map<string, Counted>> = []
  /** By column, how many rows have their address there. It can vary by row, as when only some lines are indented. */
  readonly #addressCounts = new Map<number, number>()
  readonly #whereIndices: ReadonlyArray<number>
  /** With `--where`: by column, the first value that may allow its row. */
  readonly #allowValues = new Map<number, string>()
  #rowCount = 0
  #hasAllowRules = false

  /** `whereIndices` are the columns that the conditions of `--where` are about. */
  constructor(shape: Shape, whereIndices: ReadonlyArray<number> = []) {
    this.#shape = shape
    this.#whereIndices = whereIndices
  }

  /** Counts the cells of a row, if the row is imported. `addressIndex` is the cell with its address. */
  add(outcome: Outcome, cells: Cells, addressIndex: number): void {
    if (Result.isFailure(outcome)) return
    this.#hasAllowRules ||= outcome.success.isAllowRule === true
    if (outcome.success.addresses.length === 0) return
    this.#rowCount++
    this.#addressCounts.set(addressIndex, (this.#addressCounts.get(addressIndex) ?? 0) + 1)
    for (let index = 0; index < Math.min(cells.length, maxColumns); index++) {
      const [values, cell = ""] = [(this.#columns[index] ??= new Map<string, Counted>()), cells[index]]
      const isUnfiltered = this.#whereIndices.length > 0 && !this.#whereIndices.includes(index)
      if (isUnfiltered && !this.#allowValues.has(index) && mayAllow(cell, index === addressIndex)) {
        this.#allowValues.set(index, copy(cell.slice(0, maxKeptLength)))
      }
      if (values.size > maxValues || cell === "") continue
      const key = keyOf(cell)
      const counted = values.get(key)
      if (counted === undefined) values.set(copy(key), { text: copy(cell.slice(0, maxKeptLength)), count: 1 })
      else counted.count++
    }
  }

  /** The lines of the note. There are none if no column differs. */
  describe(): ReadonlyArray<string> {
    // Fewest values first: a column with only two is the most likely to say whether a row blocks or allows.
    const differing = this.#findDiffering().toSorted((a, b) => a.values.length - b.values.length)
    const lines = differing.slice(0, maxDescribedColumns).map((column) => this.#describeColumn(column))
    const others = differing.slice(maxDescribedColumns).map(({ index }) => index)
    if (others.length > 0) {
      const labels = Columns.listLabels(this.#shape, others)
      lines.push(`also check ${others.length === 1 ? "column" : "columns"} ${labels}`)
    }
    if (lines.length > 0 && this.#hasAllowRules) {
      lines.push("with --where, the rows that the list allows are imported too, unless a condition leaves them out")
    }
    return lines
  }

  #findDiffering(): ReadonlyArray<Differing> {
    return this.#columns.flatMap((counts, index) => {
      const filled = [...counts.values()]
      const empty = { text: "", count: filled.reduce((rest, { count }) => rest - count, this.#rowCount) }
      const values = (empty.count > 0 ? [...filled, empty] : filled).toSorted((a, b) => b.count - a.count)
      if (this.#allowValues.has(index)) return { index, values }
      if (2 * (this.#addressCounts.get(index) ?? 0) >= this.#rowCount) return []
      if (values.length < 2 || values.length > maxValues || this.#whereIndices.includes(index)) return []
      if (this.#whereIndices.length === 0) return values.length < this.#rowCount ? { index, values } : []
      const texts = [this.#shape.header?.cells[index] ?? "", ...values.map(({ text }) => text)]
      return texts.some((text) => mayAllow(text) || Actions.endsWithAction(text)) ? { index, values } : []
    })
  }

  #describeColumn({ index, values }: Differing): string {
    // Only the user knows which rows are meant. The most frequent value of a column `Blocked` may well be `no`.
    const condition = Shell.quote(`${Columns.nameOf(this.#shape, index)}=VALUE`)
    const [label, allowValue] = [Columns.labelOf(this.#shape, index), this.#allowValues.get(index)]
    const finding =
      allowValue !== undefined && (values.length === 1 || values.length > maxValues)
        ? `the imported rows include rows with ${Columns.show(allowValue)} in column ${label}`
        : `the imported rows differ in column ${label}: ${values.map(showValue).join(", ")}`
    return `${finding}. To choose among them, add --where ${condition}`
  }
}
