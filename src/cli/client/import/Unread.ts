/**
 * The one rule of `import`: if a list has text that `import` does not read, the user says which rows are meant. Such
 * text is another column, a remark or a section heading. This module sums it up, so that the user can decide.
 */
import { formatTable } from "../../../node/text/Columns.ts"
import * as Shell from "../../../node/text/Shell.ts"
import * as Words from "../../../node/text/Words.ts"
import type { Reading } from "./Findings.ts"
import { type List, shapeOf } from "./List.ts"
import { Notes } from "./Notes.ts"
import * as Columns from "./table/Columns.ts"
import * as Where from "./table/Where.ts"

/** These bound the memory. Further values are not counted, and longer values are compared by their beginning. */
const maxCounted = { values: 1000, chars: 200 }

/** The rows that must not be blocked are usually the rarest, so a column with few values shows `all` of them. */
const maxShownValues = { all: 15, mostFrequent: 5 }

/** Leaves a simple text as it is, and quotes any other. */
const show = (text: string): string => {
  const quoted = Columns.show(text)
  return quoted === `"${text}"` && /^[^,]+$/.test(text) ? text : quoted
}

/** Counts the values of a column as `--where` compares them. Mutable. */
class Tally {
  /** By the normalised value. `text` is its first spelling. */
  readonly #values = new Map<string, { readonly text: string; count: number }>()
  #filledCount = 0
  #hasUncounted = false

  add(cell: string): void {
    this.#filledCount++
    const known = this.#values.get(Where.normalise(cell.slice(0, maxCounted.chars)))
    if (known !== undefined) known.count++
    else if (this.#values.size === maxCounted.values) this.#hasUncounted = true
    else {
      // A V8 substring keeps its parent string alive, which here is a whole chunk of the input. So copy the value.
      const text = Buffer.from(cell.slice(0, maxCounted.chars).replaceAll(/\s+/g, " ")).toString()
      this.#values.set(Where.normalise(text), { text, count: 1 })
    }
  }

  /** Such as `scanner (96), "" (41), and 200 others`. */
  describe(rowCount: number): string {
    const empty = rowCount > this.#filledCount ? [{ text: "", count: rowCount - this.#filledCount }] : []
    const all = [...this.#values.values(), ...empty].toSorted((a, b) => b.count - a.count)
    const shownCount = this.#values.size <= maxShownValues.all ? all.length : maxShownValues.mostFrequent
    const shown = all.slice(0, shownCount).map(({ count, text }) => `${show(text)} (${Words.number(count)})`)
    const others = Words.plural(all.length - shown.length, "other", "others")
    const rest = all.length > shown.length ? [`and ${this.#hasUncounted ? "more than " : ""}${others}`] : []
    return [...shown, ...rest].join(", ")
  }
}

const indent = (line: string): string => `  ${line}`

/** The unread text of the rows that `--where` has chosen, or of all rows. Mutable. */
export class Unread {
  readonly sections = new Notes()
  readonly #list: List
  /** By index, for each column that has text, and that no condition tests. */
  readonly #columns = new Map<number, Tally>()
  /** The text that shares a cell with an address, so that `--where` cannot test it. */
  #remarks: Tally | undefined
  #hasUnlistedColumns = false
  #rowCount = 0
  #semicolonHeaderLine: number | undefined

  constructor(list: List) {
    this.#list = list
  }

  add({ remark, semicolonHeaderLine, unread }: Reading): void {
    this.#semicolonHeaderLine ??= semicolonHeaderLine
    this.#rowCount++
    if (remark !== "") (this.#remarks ??= new Tally()).add(remark)
    unread.forEach((cell, index) => cell !== "" && this.#tallyOf(index)?.add(cell))
  }

  /** The text about which the user must decide, as lines for the input `name`. Empty if there is none. */
  describeUndecided(name: string): ReadonlyArray<string> {
    const introduce = (what: string, lines: ReadonlyArray<string>): ReadonlyArray<string> => {
      const title = `${name} has ${what} that import does not read, and they may say which rows are meant:`
      return lines.length === 0 ? [] : [title, ...lines.map(indent)]
    }
    const columns = this.#list.conditions.length === 0 ? this.#describeColumns() : []
    const cause = `Line ${this.#semicolonHeaderLine} may be a header, so ";" begins a column even in a comment.`
    const causes = columns.length > 0 && this.#semicolonHeaderLine !== undefined ? [cause] : []
    return [...introduce("columns", columns), ...causes, ...introduce("section headings", this.sections.lines())]
  }

  /** The two ways to decide. It suggests no value: the most frequent value of a column `Blocked` may well be `no`. */
  advise(): string {
    if (this.sections.count > 0) return "--where cannot choose a section, so split the file, or give --all-rows"
    if (this.#columns.size === 0) return "Give the remarks a column of their own for --where, or give --all-rows"
    const column = Columns.nameOf(shapeOf(this.#list), Math.min(...this.#columns.keys()))
    return `Choose rows, as with --where ${Shell.quote(`${column}=VALUE`)}, or give --all-rows`
  }

  /** What else the rows say that `--where` has chosen, as lines. */
  describeUntested(): ReadonlyArray<string> {
    const lines = this.#list.conditions.length === 0 ? [] : this.#describeColumns().map(indent)
    return lines.length === 0 ? [] : ["the chosen rows have columns that --where does not test:", ...lines]
  }

  #tallyOf(index: number): Tally | undefined {
    if (!this.#columns.has(index) && !this.#list.conditions.some((condition) => condition.index === index)) {
      if (this.#columns.size < Columns.maxListedColumns) this.#columns.set(index, new Tally())
      else this.#hasUnlistedColumns = true
    }
    return this.#columns.get(index)
  }

  #describeColumns(): ReadonlyArray<string> {
    const labelOf = (index: number): string =>
      show(Columns.uniqueHeadingOf(shapeOf(this.#list), index) ?? `column ${index + 1}`)
    const columns = [...this.#columns].toSorted(([a], [b]) => a - b)
    const rows = columns.map(([index, tally]) => [labelOf(index), tally.describe(this.#rowCount)])
    if (this.#remarks !== undefined) rows.unshift(["after the address", this.#remarks.describe(this.#rowCount)])
    return [...formatTable(rows), ...(this.#hasUnlistedColumns ? ["and further columns"] : [])]
  }
}
