/** Finds the one column in which a table has its actions. The same words in other columns are remarks. */
import * as Actions from "./Actions.ts"
import { columnSeparator, type Line } from "./Lines.ts"

/** A column with actions. Mutable. */
export interface Column {
  readonly index: number
  /** Whether several tabs are one separator, which aligns the next cell. Otherwise they enclose empty cells. */
  readonly isAligned: boolean
  /** How many cells the rows with an action here have. In a row of another width, the columns may have shifted. */
  readonly widths: Set<number>
  readonly words: Set<string>
  actionCount: number
  commandCount: number
}

/** `block` is a command, but `blocked` and `blacklist` may only describe. */
const description = /(?:ed|list)$/

/** A description that goes on, as in `blocked by fail2ban`, is a remark. */
const prose = /^\W+[a-z]+(?:ed|list) +\w/i

const cellPatterns: ReadonlyMap<string, RegExp> = new Map(
  [",", ";", "|", "\t"].map((end) => [end, new RegExp(String.raw`(?:^|[${end}])(?:"[^"]*"|\s[01];$|[^${end}])*`, "g")])
)

/** The cells after the address, each with its separator. An action that follows the address after a space is one. */
const cellsOf = ({ raw, text }: Line, isAligned: boolean): ReadonlyArray<string> => {
  const pattern = cellPatterns.get(columnSeparator.exec(text)?.[0] ?? ",")
  const row = isAligned ? text.replaceAll(/\t+/g, "\t") : text + (/[^;\t](\t+)$/.exec(raw)?.[1] ?? "")
  const all = (pattern && row.match(pattern)) ?? []
  // Within a cell, another separator begins a remark.
  return all.slice(Actions.ofText(all[0] ?? "") ? 0 : 1).map((cell) => cell.replace(/(?!^)[,;|\t].+/, ""))
}

/** Adds the actions of a line to their columns, for both readings of its tabs. */
export const tally = (columns: Map<string, Column>, line: Line): void => {
  for (const isAligned of [false, true]) {
    cellsOf(line, isAligned).forEach((cell, index, cells) => {
      const [word, key] = [Actions.wordOf(cell), `${index} ${isAligned}`]
      if (word === undefined || prose.test(cell)) return
      const empty: Column = { index, isAligned, widths: new Set(), words: new Set(), actionCount: 0, commandCount: 0 }
      const column = columns.get(key) ?? empty
      column.widths.add(cells.length)
      column.words.add(word)
      column.actionCount++
      if (Actions.isPlain(cell) && !description.test(word)) column.commandCount++
      columns.set(key, column)
    })
  }
}

/** Actions need one word to deny and one to allow. Remarks vary, so each further word costs a point. */
const score = ({ actionCount, commandCount, words }: Column): number =>
  actionCount + commandCount - Math.max(0, words.size - 2)

/** The best of the columns that have an action in most rows. In a tie, the first that has just two words. */
export const choose = (columns: ReadonlyMap<string, Column>, rowCount: number): Column | undefined => {
  const [best] = [...columns.values()]
    .filter(({ actionCount }) => 2 * actionCount > rowCount)
    .toSorted((a, b) => score(b) - score(a) || Number(b.words.size === 2) - Number(a.words.size === 2))
  // A column that says nothing but `blacklist` may name a source, beside one that has only a few exceptions.
  return [...(best?.words ?? [])].every((word) => word.endsWith("list") && !Actions.mayAllow(word)) ? undefined : best
}

/** The part of a line that may have its action: its cell in the column, or all of a line that does not fit the table. */
export const select = (column: Column | undefined, line: Line): string => {
  const cells = column === undefined ? [] : cellsOf(line, column.isAligned)
  return column?.widths.has(cells.length) ? (cells[column.index] ?? "") : line.text
}
