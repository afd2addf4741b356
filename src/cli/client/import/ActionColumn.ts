/**
 * Finds the column of a table that holds the actions: words such as `allow` and `deny`, which say what to do with the
 * address of their row. The same words in other columns are treated as free text.
 */
import * as Actions from "./Actions.ts"
import { columnSeparator, type Line, separators } from "./Lines.ts"

/** A column with actions. Mutable. */
export interface Column {
  readonly index: number
  /** Whether a run of tabs counts as one separator, as in aligned text. If not, each tab begins a cell. */
  readonly isAligned: boolean
  /** How many cells the rows with an action here have. In a row of another width, the columns may have shifted. */
  readonly widths: Set<number>
  /** Each word that occurs, and its action. */
  readonly words: Map<string, Actions.Action | undefined>
  actionCount: number
  commandCount: number
  /** Whether every action in the column could also be free text, such as `blocked by fail2ban` or `relay`. */
  mayBeRemarks: boolean
}

/** What is known of the columns so far. Mutable. */
export interface Tally {
  readonly columns: Map<string, Column>
  /** By column, how many cells have no letter or digit. Only rows with an action are counted. */
  readonly emptyCountByIndex: Array<number>
}

/** The pattern of a cell, for each separator. */
const cellPatterns: ReadonlyMap<string, RegExp> = new Map(
  separators.map((sep) => [sep, new RegExp(String.raw`(?:^|[${sep}])(?:"[^"]*"|\s[01];$|[^${sep}])*`, "g")])
)

/**
 * The cells after the address, each with its separator. The first cell is included if it has an action too, as in
 * `192.0.2.1 deny`.
 */
const cellsOf = ({ raw, text }: Line, isAligned: boolean): ReadonlyArray<string> => {
  const pattern = cellPatterns.get(columnSeparator.exec(text)?.[0] ?? ",")
  const row = isAligned ? text.replaceAll(/\t+/g, "\t") : text + (/[^;\t](\t+)$/.exec(raw)?.[1] ?? "")
  const all = (pattern && row.match(pattern)) ?? []
  // Cut each cell at any other kind of separator: in a table with commas, `deny; seen twice` becomes `deny`.
  return all.slice(Actions.ofText(all[0] ?? "") ? 0 : 1).map((cell) => cell.replace(/(?!^)[,;|\t].+/, ""))
}

const emptyColumn = { actionCount: 0, commandCount: 0, mayBeRemarks: true }

/** Counts the actions of a line by column. It does so twice: with runs of tabs collapsed, and without. */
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

/**
 * The number of rows for which a column gives an action. An empty cell counts as the default action, unless the column
 * is aligned with tabs, or has a vague word such as `OK`.
 */
const coverage = ({ emptyCountByIndex }: Tally, { actionCount, index, isAligned, words }: Column): number =>
  actionCount + (isAligned || [...words.values()].includes("vagueAllow") ? 0 : (emptyCountByIndex[index] ?? 0))

/**
 * Scores how likely a column is to hold the actions. Other columns have similar words: a source may be `blacklist`, and
 * a status `OK`.
 *
 * Each cell with an action scores one point. It scores a second point if it is a command such as `block`, or if the
 * column both denies and allows, and always allows with the same word. Mixed words for allowing, such as `OK` and
 * `accept`, suggest free text, so each word after the first costs a point.
 */
const score = (table: Tally, column: Column): number => {
  const { actionCount, commandCount, mayBeRemarks, words } = column
  if (mayBeRemarks) return 0
  const [allowing, ...others] = [...words].flatMap(([word, action]) => (action === "deny" ? [] : word))
  const doesBoth = allowing !== undefined && !Actions.isNoun(allowing) && others.length === 0 && words.size > 1
  // An empty cell may mean the default action, but a column of occasional remarks has many empty cells too. So empty
  // cells earn points only if every action in the column is a command such as `allow`.
  const rowCount = commandCount === actionCount ? coverage(table, column) : actionCount
  return rowCount + (doesBoth ? actionCount : commandCount) - others.length
}

/**
 * Chooses the column with the highest score among those that give an action for more than half of the rows. A tie goes
 * to the column with more actions, then with any command, then with fewer row widths, then with more words.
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

/**
 * The text in which to look for a line's action: its cell in the action column. It is the whole line if there is no
 * such column, or if the line has an unusual number of cells.
 */
export const select = (column: Column | undefined, line: Line): string => {
  const cells = column === undefined ? [] : cellsOf(line, column.isAligned)
  if (!column?.widths.has(cells.length)) return line.text
  const cell = cells[column.index] ?? ""
  // A column with text such as `blocked by fail2ban` may give reasons rather than actions. So search the whole line if
  // this row has no action in that column, or has an explicit command such as `allow` in any column.
  return column.mayBeRemarks && (!Actions.ofText(cell) || cells.some(Actions.isCommand)) ? line.text : cell
}
