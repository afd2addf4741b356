/**
 * Decides for each row of a list whether its address is imported, so that `import` blocks no address whose row says not
 * to. A row that clearly allows is skipped. A row that may allow is refused: `import` never guesses.
 */
import * as Result from "effect/Result"
import * as Shell from "../../../node/text/Shell.ts"
import * as Words from "../../../node/text/Words.ts"
import * as Actions from "./Actions.ts"
import type { Deciding } from "./Headings.ts"
import type { Placed } from "./List.ts"
import { leaveOut, type Outcome } from "./ListLines.ts"
import { type Cell, type Policy, remarkIndex, type Row } from "./Survey.ts"
import * as Columns from "./table/Columns.ts"

type Verdict = "block" | "allow" | "unknown" | "nothing"

/** A date, a count or a duration in a column such as `Blocked` says when or how often, and so implies "yes". */
const impliesYes =
  /^(?:0*[1-9]|(?:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)\w*\.? \d|(?:on|active|enabled|permanent|temporary|malicious)$)/i

/** What a cell of a deciding column says. An empty action is the default action, but an empty `Blocked` means no. */
const verdictOf = (topic: Deciding, { action, text }: Cell, { isListOfActions }: Policy): Verdict => {
  if (topic === "allows") return /^[-0]?$/.test(text) || Actions.isNo(text) ? "nothing" : "unknown"
  if (action === "deny") return "block"
  if (action === "allow" || (isListOfActions && Actions.isVague(action))) return "allow"
  if (topic === "blocks") return !action && (Actions.isYes(text) || impliesYes.test(text)) ? "block" : "unknown"
  if (/^malicious$/i.test(text)) return "block"
  return /^-?$/.test(text) ? "nothing" : "unknown"
}

/** What the cells of a row say. Of each kind, it has the first cell. */
interface Reading {
  /** Whether a deciding column blocks the address. */
  readonly isBlocked: boolean
  readonly allowing: Cell | undefined
  /** A cell of a deciding column that is not known to block. */
  readonly unknown: Cell | undefined
  /** A cell of any other column that speaks against a block. */
  readonly doubt: Cell | undefined
}

const read = (cells: ReadonlyArray<Cell>, policy: Policy): Reading => {
  const { deciding, isListOfActions, isDecidedByWhere } = policy
  const byVerdict = new Map<Verdict, Cell>()
  for (const [index, topic] of deciding) {
    const cell = cells.find((one) => one.index === index) ?? { index, text: "", action: undefined, isDetail: false }
    const verdict = verdictOf(topic, cell, policy)
    if (!byVerdict.has(verdict)) byVerdict.set(verdict, cell)
  }
  const blocking = byVerdict.get("block")
  const isBlocked = blocking !== undefined
  // Beside a column that blocks, a reason such as `whitelisted` and a status such as `OK` are only text.
  const others = cells.filter(
    ({ index, isDetail }) => !deciding.has(index) && !isDecidedByWhere && !(isBlocked && isDetail)
  )
  // Without headings, a word before the blocking column may be the real action, as in `192.0.2.1,OK,blocked`.
  const lastIndex = blocking === undefined ? Infinity : policy.shape?.header ? -Infinity : blocking.index
  const remarks = others.filter(({ index, isDetail }) => !isDetail && index < lastIndex)
  const takesVague = isListOfActions && !byVerdict.has("unknown") && !remarks.some(({ action }) => action === "deny")
  const isVague = ({ action }: Cell): boolean =>
    action === "vagueAllow" || (action === "allowNoun" && deciding.size === 0)
  return {
    isBlocked,
    allowing:
      byVerdict.get("allow") ??
      others.find(({ action }) => action === "allow") ??
      (takesVague ? remarks.find(isVague) : undefined),
    unknown: byVerdict.get("unknown"),
    doubt:
      others.find(({ action }) => action === "objection") ??
      remarks.find(({ action }) => action === "vagueAllow" || action === "harmless")
  }
}

/** Says what is wrong with a cell. A flag ends the message, so that it can be copied. */
const refuse = ({ index, text }: Cell, problem: string, { examplesOf, shape }: Policy): Outcome => {
  if (shape === undefined || index === remarkIndex) {
    return Result.fail(`${Columns.show(text)} ${problem}; remove that text, or the address`)
  }
  // Only the user knows which rows are meant. The most frequent value of a column `Blocked` may well be `no`.
  const condition = Shell.quote(`${Columns.nameOf(shape, index)}=VALUE`)
  return Result.fail(
    `${Columns.show(text)} in column ${Columns.labelOf(shape, index)} ${problem}; the values there include ` +
      `${Words.list(examplesOf(index).map(Columns.show))}. To choose the rows, add --where ${condition}`
  )
}

const noBlocklist = "as do most rows, so this is no blocklist"

/** Makes a function that is given all rows in their order, each with its addresses, and returns what is imported. */
export const makeFilter = (policy: Policy): ((row: Row, outcome: Outcome) => Omit<Placed, "place">) => {
  const { isAllowlist, isDecidedByWhere, shape } = policy
  const isInAllowSection = Actions.trackSections()
  return (row, outcome) => {
    const isSectionAllowed = isInAllowSection(row.text) && !isDecidedByWhere
    if (Result.isFailure(outcome) || outcome.success.addresses.length === 0) return { outcome }
    const skip = () => ({ outcome: leaveOut([], outcome.success.addresses, "is allowed by the list, not blocked") })
    if (!isDecidedByWhere && Actions.isException(row.text)) return skip()
    const cells = policy.cellsOf(row)
    const { allowing, doubt, isBlocked, unknown } = read(cells, policy)
    if (allowing !== undefined) {
      if (isBlocked) return { outcome: refuse(allowing, "allows, but another column blocks", policy), isFatal: true }
      return isAllowlist ? { outcome: refuse(allowing, `allows, ${noBlocklist}`, policy), isFatal: true } : skip()
    }
    if (isSectionAllowed && !cells.some(({ action }) => action === "deny")) {
      const reason = `its section allows it, ${noBlocklist}; to import the addresses, remove the section's heading`
      return isAllowlist ? { outcome: Result.fail(reason), isFatal: true } : skip()
    }
    if (unknown !== undefined) {
      // If `--where` cannot choose the rows, `--skip-invalid` must be able to.
      const isFatal = shape !== undefined && unknown.index !== remarkIndex
      return { outcome: refuse(unknown, 'is not known to mean "block"', policy), isFatal }
    }
    return { outcome: doubt === undefined ? outcome : refuse(doubt, 'may mean "do not block"', policy) }
  }
}
