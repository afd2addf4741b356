/**
 * The conditions of `--where NAME=A,B`. The values are written like a row of CSV, so one with a comma goes in quotes.
 */
import * as Effect from "effect/Effect"
import * as Words from "../../../../node/text/Words.ts"
import * as Process from "../../../Process.ts"
import type { Finding } from "../Findings.ts"
import * as Columns from "./Columns.ts"
import * as Csv from "./Csv.ts"
import type { Shape } from "./Shape.ts"

/** A condition as the user has given it. */
export interface Condition {
  readonly name: string
  /** Normalised. */
  readonly values: ReadonlySet<string>
}

/** A condition whose column was found in the table. */
export interface Located extends Condition {
  readonly index: number
}

/** The form in which values are compared: letter case and the kind of white space do not matter. */
export const normalise = (value: string): string => value.toLowerCase().replaceAll(/\s+/g, " ")

/** Parses the argument of `--where`. The name ends at the first `=`. */
export const parse = (text: string): Effect.Effect<Condition, Process.UsageError> => {
  const [, name, list = ""] = /^([^=]+)=(.*)$/s.exec(text) ?? []
  const values = Csv.splitStrictly(list, ",")
  if (name !== undefined && values !== undefined) {
    return Effect.succeed({ name, values: new Set(values.map(normalise)) })
  }
  return Effect.fail(
    Process.usage(
      `--where: ${Columns.show(text)} must be a column, = and values, such as Blocked=yes or 2=suspend,silence; ` +
        `a value with a comma goes in double quotes, as in 'Reason="spam, mostly"'`
    )
  )
}

/** The normalised cell, or "" if the row is too short to have it. */
const valueAt = (cells: Csv.Cells, index: number): string => normalise(cells[index] ?? "")

/** Whether a row meets all conditions. */
export const matches = (conditions: ReadonlyArray<Located>, cells: Csv.Cells): boolean =>
  conditions.every(({ index, values }) => values.has(valueAt(cells, index)))

const toAscii = (text: string): string => text.replaceAll(/\P{ASCII}/gu, "")

/** Why a row that fails the conditions is invalid: it may have been meant to meet them. Undefined if it was not. */
export const explainNearMiss = (all: ReadonlyArray<Located>, cells: Csv.Cells, shape: Shape): string | undefined => {
  // An unquoted separator shifts the later cells of its row.
  const surplus = cells.at(-1) === "" ? 0 : cells.length - (shape.header?.cells.length ?? Infinity)
  const holdsIfShifted = ({ index, values }: Located): boolean =>
    [0, surplus].some((shift) => values.has(valueAt(cells, index + shift)))
  if (surplus > 0 && all.every(holdsIfShifted)) {
    return "has more cells than the header, and meets --where if they have shifted; quote its separators"
  }
  // A file in Windows-1252 has an invalid byte for a letter such as `ü`.
  const holdsIfDecoded = ({ index, values }: Located): boolean => {
    const cell = valueAt(cells, index)
    if (!cell.includes("\uFFFD")) return values.has(cell)
    return [...values].some((value) => value !== toAscii(value) && toAscii(value) === toAscii(cell))
  }
  return all.every(holdsIfDecoded) ? "is not UTF-8, so --where cannot compare it; save the table as UTF-8" : undefined
}

/** Counts the chosen rows, and finds the values that no row has, which may be misspelt. Mutable. */
export class Matches {
  /** For each condition, the values that no row has had so far, and the first few values of its column. */
  readonly #seen: ReadonlyArray<{ index: number; missing: Set<string>; examples: Set<string> }>
  #rowCount = 0
  #matchCount = 0

  constructor(conditions: ReadonlyArray<Located>) {
    this.#seen = conditions.map(({ index, values }) => ({ index, missing: new Set(values), examples: new Set() }))
  }

  add(cells: Csv.Cells, isMatch: boolean): void {
    this.#rowCount++
    if (isMatch) this.#matchCount++
    for (const { examples, index, missing } of this.#seen) {
      const value = valueAt(cells, index)
      missing.delete(value)
      if (examples.size < Words.maxListed) examples.add(value)
    }
  }

  /** The count and the warnings, once all rows have been added. */
  describe(shape: Shape): ReadonlyArray<Finding> {
    if (this.#seen.length === 0) return []
    const hasMatch = this.#matchCount > 0
    const list = (values: ReadonlySet<string>, conjunction: "and" | "or"): string =>
      Words.shortList([...values].map(Columns.show), conjunction)
    const warnings = this.#seen.flatMap(({ examples, index, missing }) => {
      if (missing.size === 0) return []
      const hint = hasMatch || examples.size === 0 ? "" : `; its values include ${list(examples, "and")}`
      return `--where: no row has ${list(missing, "or")} in column ${Columns.labelOf(shape, index)}${hint}`
    })
    if (!hasMatch && warnings.length === 0) warnings.push("--where: no row meets all conditions at once")
    const count = `--where chose ${Words.number(this.#matchCount)} of ${Words.plural(this.#rowCount, "row", "rows")}`
    return [{ _tag: "Count", message: count }, ...warnings.map((message): Finding => ({ _tag: "Summary", message }))]
  }
}
