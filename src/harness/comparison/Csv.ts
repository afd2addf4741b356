/**
 * Writes CSV. The library's build inlines the package, so this module imports nothing else.
 */
import { stringify } from "csv-stringify/sync"

/** The cells of one line. A figure that a run lacks is undefined. */
export type Line = ReadonlyArray<string | number | boolean | undefined>

/** Formats lines as CSV. A text that a spreadsheet would take for a formula gets an apostrophe in front. */
export const format = (lines: ReadonlyArray<Line>): string =>
  stringify([...lines], { escape_formulas: true, cast: { boolean: String } })
