/**
 * The first pass over the rows of a list. It finds the deciding columns: those that say whether to block the address of
 * their row. `Verdicts` then applies what it has found to each row.
 */
import * as Actions from "./Actions.ts"
import * as Headings from "./Headings.ts"
import * as Hosts from "./Hosts.ts"
import { withoutComment } from "./Lines.ts"
import { maxShownLength } from "./table/Columns.ts"
import type { Cells } from "./table/Csv.ts"
import type { Shape } from "./table/Shape.ts"
import type * as Where from "./table/Where.ts"

/** A line of a list, or a row of a table that meets the conditions of `--where`. */
export interface Row {
  /** Without its comment. */
  readonly text: string
  /** Splits the row, which is slow. It may return no cells if the row has nothing but an address. */
  readonly split: () => Cells
}

/** What is known of a list before its rows are read. */
export interface Table {
  readonly headings: Cells
  /** Undefined if `--where` cannot choose the rows, as when spaces separate the columns. */
  readonly shape: Shape | undefined
  /** The column of the addresses. Default: the first cell of each row that is not empty. */
  readonly column?: number | undefined
  readonly conditions?: ReadonlyArray<Where.Located>
}

/** A cell that may say something about the address of its row. */
export interface Cell {
  readonly index: number
  readonly text: string
  readonly action: Actions.Action | undefined
  /** Whether its heading says that it tells why, when, how often or by whom. */
  readonly isDetail: boolean
}

/** The index of the remark: the text after the address in its own cell, as in `192.0.2.1 REJECT`. */
export const remarkIndex = -1

/** What holds for all rows of a list. */
export interface Policy {
  readonly shape: Shape | undefined
  /** The deciding columns, by index. */
  readonly deciding: ReadonlyMap<number, Headings.Deciding>
  /** Whether a condition of `--where` says whether to block. Only a deciding column can then contradict the user. */
  readonly isDecidedByWhere: boolean
  /** Whether most rows have an action, and some deny. Only then does a vague word such as `OK` allow. */
  readonly isListOfActions: boolean
  /** Whether most rows allow, and none denies. */
  readonly isAllowlist: boolean
  readonly cellsOf: (row: Row) => ReadonlyArray<Cell>
  /** The first few distinct values of a column. */
  readonly examplesOf: (index: number) => ReadonlyArray<string>
}

/** Matches the addresses and ranges at the beginning of a cell. Sendmail's `ERROR:5.7.1:550` is no address. */
const leadingAddresses = /^[^\s,;|]*(?:\s+(?!error:)(?:[-–—]|to|[^\s,;|]*(?:\.|::)\w[^\s,;|]*)(?![^\s,;|]))*/i

/** A column with more distinct values is free text or data, unless most of its cells are actions. */
const maxCategories = 5

/** The most columns that a spreadsheet has. Further cells are ignored, so that memory is bounded. */
const maxColumns = 16_384

/** What the cells of a column have in them. Mutable. */
interface Tally {
  /** The first distinct values, in lower case: up to one more than `maxCategories`. */
  readonly values: Set<string>
  filledCount: number
  actionCount: number
  hasCommand: boolean
}

/** Unlike `Actions.isNo`, this allows no remark: below `Block reason`, `no rDNS` is a reason, and not an answer. */
const isYesOrNo = (value: string): boolean => /^(?:yes|no|y|n|true|false)$/.test(value)

const areAnswers = (values: ReadonlySet<string>): boolean =>
  [...values].some(
    (value) => Actions.isYes(value) || Actions.isNo(value) || /^(?:x|off|inactive|disabled)$/.test(value)
  ) ||
  ((values.has("0") || values.has("1")) && [...values].every((value) => /^(?:[01-]|n\/a)$/.test(value)))

const hasActions = ({ actionCount, filledCount, hasCommand, values }: Tally): boolean =>
  hasCommand && (2 * actionCount >= filledCount || (values.size <= maxCategories && values.size < filledCount))

const isYesAndNo = ({ values }: Tally): boolean =>
  values.size === 2 && [...values].some(Actions.isYes) && [...values].some(Actions.isNo)

/** Counts what the rows of a list say. Call `add` with every row, and then `conclude`. Mutable. */
export class Survey {
  readonly #table: Table
  readonly #meanings: ReadonlyArray<Headings.Meaning>
  readonly #tallies = new Map<number, Tally>()
  readonly #isInAllowSection = Actions.trackSections()
  readonly #rowCounts = { all: 0, deny: 0, allow: 0, vagueAllow: 0, hosts: 0 }
  #hasSections = false
  #hasAnyAction = false

  constructor(table: Table) {
    this.#table = table
    this.#meanings = table.headings.slice(0, maxColumns).map(Headings.meaningOf)
  }

  add(row: Row): void {
    const [counts, isInAllowSection] = [this.#rowCounts, this.#isInAllowSection(row.text)]
    if (Actions.sectionOf(row.text) !== undefined) return void (this.#hasSections = true)
    const cells = this.#cellsOf(row)
    for (const cell of cells) this.#tally(cell)
    counts.all++
    if (cells.some(({ action, isDetail }) => action === "deny" && !isDetail)) counts.deny++
    else if (isInAllowSection || cells.some(({ action }) => action === "allow")) counts.allow++
    else if (cells.some(({ action, isDetail }) => Actions.isVague(action) && !isDetail)) counts.vagueAllow++
    else if (Hosts.beginsWithSink(row.text)) counts.hosts++
  }

  conclude(): Policy {
    const { all, allow, deny, hosts, vagueAllow } = this.#rowCounts
    const isDecidedByWhere = (this.#table.conditions ?? []).some((condition) => this.#decides(condition))
    const deciding = this.#findDeciding(isDecidedByWhere)
    // A list can deny without saying so: with a hosts line, or with an address outside its `[allow]` sections.
    const denies = deny + hosts > 0 || (this.#hasSections && allow < all)
    return {
      shape: this.#table.shape,
      deciding,
      isDecidedByWhere,
      isListOfActions: deny > 0 && 2 * (allow + vagueAllow + deny) > all,
      isAllowlist: !denies && 2 * (allow + vagueAllow) > all,
      // Most lists have no word of interest, so later passes need not split their rows.
      cellsOf: this.#hasAnyAction || deciding.size > 0 ? (row) => this.#cellsOf(row) : () => [],
      examplesOf: (index) => [...(this.#tallies.get(index)?.values ?? [])]
    }
  }

  /** The cells of a row, without its address, and without the cells that `--where` tests. */
  #cellsOf(row: Row): ReadonlyArray<Cell> {
    const [{ column, conditions }, texts, cells] = [this.#table, row.split(), new Array<Cell>()]
    const addressIndex = column ?? texts.findIndex((text) => text !== "")
    for (const [at, whole] of texts.slice(0, maxColumns).entries()) {
      const index = at === addressIndex ? remarkIndex : at
      const text = withoutComment(at === addressIndex ? whole.replace(leadingAddresses, "") : whole)
      if (text === "" || conditions?.some((condition) => condition.index === at)) continue
      cells.push({ index, text, action: Actions.ofCell(text), isDetail: this.#meanings[index]?.topic === "detail" })
    }
    return cells
  }

  #tally({ action, index, text }: Cell): void {
    const tally = this.#tallies.get(index) ?? { values: new Set(), filledCount: 0, actionCount: 0, hasCommand: false }
    this.#tallies.set(index, tally)
    this.#hasAnyAction ||= action !== undefined
    tally.filledCount++
    if (action !== undefined || Actions.isNeutral(text)) tally.actionCount++
    tally.hasCommand ||= action === "deny" && Actions.isCommand(text)
    if (tally.values.size > maxCategories) return
    // A V8 substring keeps its parent string alive, which here is a whole chunk of the input. So copy the value.
    const value = text.slice(0, 2 * maxShownLength).toLowerCase()
    if (!tally.values.has(value)) tally.values.add(Buffer.from(value).toString())
  }

  /** The topic of a column, if its heading shows that these values say whether to block. */
  #topicOf(index: number, values: ReadonlySet<string>): Headings.Deciding | undefined {
    const { needsAnswers, ofYesOrNo, topic } = this.#meanings[index] ?? {}
    if (topic === "detail") return [...values].every(isYesOrNo) ? ofYesOrNo : undefined
    return topic === "note" || (needsAnswers && !areAnswers(values)) ? undefined : topic
  }

  #isDescriptive(index: number): boolean {
    return this.#meanings[index]?.topic === "detail" || this.#meanings[index]?.topic === "note"
  }

  #decides({ index, values }: Where.Located): boolean {
    const actions = this.#isDescriptive(index) ? [] : [...values].map(Actions.ofCell)
    return this.#topicOf(index, values) !== undefined || actions.some((action) => action && action !== "allowNoun")
  }

  /** A column without any value has no tally, and so decides nothing. */
  #findDeciding(isDecidedByWhere: boolean): ReadonlyMap<number, Headings.Deciding> {
    const deciding = new Map<number, Headings.Deciding>()
    for (const [index, tally] of this.#tallies) {
      const isByValues = !isDecidedByWhere && this.#meanings[index]?.topic === undefined && hasActions(tally)
      const topic = this.#topicOf(index, tally.values) ?? (isByValues ? "action" : undefined)
      if (topic !== undefined) deciding.set(index, topic)
    }
    if (deciding.size > 0 || isDecidedByWhere || this.#table.headings.length > 0) return deciding
    // Without a heading, a column of `yes` and `no` may well say whether to block.
    return new Map([...this.#tallies].flatMap(([index, tally]) => (isYesAndNo(tally) ? [[index, "blocks"]] : [])))
  }
}
