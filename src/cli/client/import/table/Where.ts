/**
 * The conditions of `--where NAME=A,B`. The values are written like a row of CSV, so one with a comma goes in quotes.
 */
import * as Effect from "effect/Effect"
import * as Words from "../../../../node/text/Words.ts"
import * as Process from "../../../Process.ts"
import * as Columns from "./Columns.ts"
import * as Csv from "./Csv.ts"
import type { Shape } from "./Shape.ts"

/** A condition as the user has given it. */
export interface Condition {
  readonly name: string
  /** In lower case. */
  readonly values: ReadonlySet<string>
}

/** A condition whose column was found in the table. */
export interface Located extends Condition {
  readonly index: number
}

/** Parses the argument of `--where`. The name ends at the first `=`. */
export const parse = (text: string): Effect.Effect<Condition, Process.UsageError> => {
  const [, name, list = ""] = /^([^=]+)=(.*)$/s.exec(text) ?? []
  const values = Csv.splitStrictly(list, ",")
  if (name !== undefined && values !== undefined) {
    return Effect.succeed({ name, values: new Set(values.map((value) => value.toLowerCase())) })
  }
  return Effect.fail(
    Process.usage(
      `--where: ${Columns.show(text)} must be a column, = and values, such as Blocked=yes or 2=suspend,silence; ` +
        `a value with a comma goes in double quotes, as in 'Reason="spam, mostly"'`
    )
  )
}

/** The cell in lower case, or "" if the row is too short to have it. */
const valueAt = (cells: Csv.Cells, index: number): string => (cells[index] ?? "").toLowerCase()

/** Whether a row meets all conditions. */
export const matches = (conditions: ReadonlyArray<Located>, cells: Csv.Cells): boolean =>
  conditions.every(({ index, values }) => values.has(valueAt(cells, index)))

/**
 * Whether a row is wider than the header, and would meet the conditions if an unquoted separator had not shifted it.
 */
export const matchesIfShifted = (conditions: ReadonlyArray<Located>, cells: Csv.Cells, { header }: Shape): boolean => {
  const surplus = cells.length - (header?.cells.length ?? Infinity)
  return (
    surplus > 0 &&
    cells.at(-1) !== "" &&
    conditions.every(({ index, values }) => [0, surplus].some((shift) => values.has(valueAt(cells, index + shift))))
  )
}

/**
 * Whether a row would meet the conditions if its invalid bytes were the letters of a value. A file in Windows-1252 has
 * such a byte for `ü`.
 */
export const matchesIfDecoded = (conditions: ReadonlyArray<Located>, cells: Csv.Cells): boolean => {
  const toAscii = (text: string): string => text.replaceAll(/\P{ASCII}/gu, "")
  return conditions.every(({ index, values }) => {
    const cell = valueAt(cells, index)
    if (!cell.includes("\uFFFD")) return values.has(cell)
    return [...values].some((value) => value !== toAscii(value) && toAscii(value) === toAscii(cell))
  })
}

/** What the rows have in the column of a condition. Mutable. */
interface Seen {
  readonly condition: Located
  readonly missing: Set<string>
  /** The first few different values. */
  readonly examples: Set<string>
}

/** Finds the values that no row has, which may be misspelt. Mutable. */
export class Misses {
  readonly #shape: Shape
  readonly #seen: ReadonlyArray<Seen>
  #hasMatch = false

  constructor(shape: Shape, conditions: ReadonlyArray<Located>) {
    this.#shape = shape
    this.#seen = conditions.map((condition) => ({ condition, missing: new Set(condition.values), examples: new Set() }))
  }

  add(cells: Csv.Cells, isMatch: boolean): void {
    this.#hasMatch ||= isMatch
    for (const { condition, examples, missing } of this.#seen) {
      const value = valueAt(cells, condition.index)
      missing.delete(value)
      if (examples.size < Words.maxListed) examples.add(value)
    }
  }

  /** The warnings, once all rows have been added. */
  describe(): ReadonlyArray<string> {
    const list = (values: ReadonlySet<string>, conjunction: "and" | "or"): string =>
      Words.shortList([...values].map(Columns.show), conjunction)
    const warnings = this.#seen.flatMap(({ condition: { index }, examples, missing }) => {
      if (missing.size === 0) return []
      const hint = this.#hasMatch || examples.size === 0 ? "" : `; its values include ${list(examples, "and")}`
      return `--where: no row has ${list(missing, "or")} in column ${Columns.labelOf(this.#shape, index)}${hint}`
    })
    return this.#hasMatch || warnings.length > 0 ? warnings : ["--where: no row meets all conditions at once"]
  }
}
