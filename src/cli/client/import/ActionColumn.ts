/** Finds the one column in which a table has its actions. The same words in other columns are remarks. */
import * as Actions from "./Actions.ts"
import { columnSeparator, type Line, separators } from "./Lines.ts"

/** A column with actions. Mutable. */
export interface Column {
  readonly index: number
  /** Whether several tabs are one separator, which aligns the next cell. Otherwise they enclose empty cells. */
  readonly isAligned: boolean
  /** How many cells the rows with an action here have. In a row of another width, the columns may have shifted. */
  readonly widths: Set<number>
  /** Each word that occurs, and its action. */
  readonly words: Map<string, Actions.Action | undefined>
  actionCount: number
  commandCount: number
  /** Whether each of its actions may just as well be a reason or a source. */
  mayBeRemarks: boolean
}

/** What is known of the columns so far. Mutable. */
export interface Tally {
  readonly columns: Map<string, Column>
  /** The cells without a letter or digit, in the rows that have an action somewhere. */
  readonly emptyCountByIndex: Array<number>
}

/** The pattern of a cell, for each separator. */
const cellPatterns: ReadonlyMap<string, RegExp> = new Map(
  separators.map((sep) => [sep, new RegExp(String.raw`(?:^|[${sep}])(?:"[^"]*"|\s[01];$|[^${sep}])*`, "g")])
)

/** The cells after the address, each with its separator. An action that follows the address after a space is one. */
const cellsOf = ({ raw, text }: Line, isAligned: boolean): ReadonlyArray<string> => {
  const pattern = cellPatterns.get(columnSeparator.exec(text)?.[0] ?? ",")
  const row = isAligned ? text.replaceAll(/\t+/g, "\t") : text + (/[^;\t](\t+)$/.exec(raw)?.[1] ?? "")
  const all = (pattern && row.match(pattern)) ?? []
  // Within a cell, another separator begins a remark.
  return all.slice(Actions.ofText(all[0] ?? "") ? 0 : 1).map((cell) => cell.replace(/(?!^)[,;|\t].+/, ""))
}

const emptyColumn = { actionCount: 0, commandCount: 0, mayBeRemarks: true }

/** Adds the actions of a line to their columns, for both readings of its tabs. */
export const tally = ({ columns, emptyCountByIndex }: Tally, line: Line): void => {
  for (const isAligned of [false, true]) {
    cellsOf(line, isAligned).forEach((cell, index, cells) => {
      const [word, key] = [Actions.wordOf(cell), `${index} ${isAligned}`]
      if (!isAligned && !/[\p{L}\d]/u.test(cell)) emptyCountByIndex[index] = (emptyCountByIndex[index] ?? 0) + 1
      if (word === undefined) return
      const column = columns.get(key) ?? { ...emptyColumn, index, isAligned, widths: new Set(), words: new Map() }
      column.widths.add(cells.length)
      if (!column.words.has(word)) column.words.set(word, Actions.ofText(cell))
      column.actionCount++
      if (Actions.isCommand(cell)) column.commandCount++
      column.mayBeRemarks &&= Actions.mayBeRemark(cell) || Actions.isNoun(word)
      columns.set(key, column)
    })
  }
}

/** How many rows a column decides. Among clear words, an empty cell stands for the default. */
const coverage = ({ emptyCountByIndex }: Tally, { actionCount, index, isAligned, words }: Column): number =>
  actionCount + (isAligned || [...words.values()].includes("vagueAllow") ? 0 : (emptyCountByIndex[index] ?? 0))

/**
 * A source often sounds like a denial, and a status like a permission. So an action counts twice only if it is a
 * command, or if its column both denies and allows, with a single word for allowing. Each further one costs a point.
 */
const score = (table: Tally, column: Column): number => {
  const { actionCount, commandCount, mayBeRemarks, words } = column
  if (mayBeRemarks) return 0
  const [allowing, ...others] = [...words].flatMap(([word, action]) => (action === "deny" ? [] : word))
  const doesBoth = allowing !== undefined && !Actions.isNoun(allowing) && others.length === 0 && words.size > 1
  // Rare remarks stand among empty cells too, so those score only beside commands.
  const rowCount = commandCount === actionCount ? coverage(table, column) : actionCount
  return rowCount + (doesBoth ? actionCount : commandCount) - others.length
}

/**
 * The best of the columns that decide more than half of the rows. A tie goes to the one with more actions, then with
 * any command, then with fewer different row widths, then with more words.
 */
export const choose = (table: Tally, rowCount: number): Column | undefined =>
  [...table.columns.values()]
    .filter((column) => 2 * coverage(table, column) > rowCount)
    .toSorted(
      (a, b) =>
        score(table, b) - score(table, a) ||
        b.actionCount - a.actionCount ||
        Math.sign(b.commandCount) - Math.sign(a.commandCount) ||
        a.widths.size - b.widths.size ||
        b.words.size - a.words.size
    )[0]

/** The part of a line that may have its action: its cell in the column, or all of it if that cannot decide. */
export const select = (column: Column | undefined, line: Line): string => {
  const cells = column === undefined ? [] : cellsOf(line, column.isAligned)
  if (!column?.widths.has(cells.length)) return line.text
  const cell = cells[column.index] ?? ""
  // A column that may be remarks overrules no command, and decides only the rows in which it has an action.
  return column.mayBeRemarks && (!Actions.ofText(cell) || cells.some(Actions.isCommand)) ? line.text : cell
}
