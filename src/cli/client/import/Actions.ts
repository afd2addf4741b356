/**
 * Recognises the lines that allow something. Lists of rules have them among their blocks, and in the same form.
 */
import * as Order from "effect/Order"
import { columnSeparator, type Line } from "./Lines.ts"

const allowWords = "allow|permit|(?:allow|white)list(?:ed)?"

const columnEnd = String.raw`(?=["']? *(?:$|[,;|\t:]))`
const wordEnd = String.raw`(?=["']?(?:$|[\s,;|]))`

/** These are actions of Postfix, iptables and others, but may just as well be a remark, such as `relay abuse`. */
const vagueAllowWords =
  `${allowWords}|allowed|permitted|permit_[a-z_]+|accept|ok|dunno|exempt|unblock|` +
  `(?:pass|relay|except(?:ion)?)${columnEnd}`

const denyWords = "deny|denied|reject|defer|ban(?:ned)?|drop|discard|block(?:ed)?|(?:black|block|deny)list(?:ed)?"

/** Matches one of these words after the first address or range of a line, or at the beginning of a column. */
const actionOf = (words: string, end: string): RegExp =>
  new RegExp(String.raw`(?:^|^[^\s,;|]+ (?:- (?:[\d.]+ )?)?|[,;|\t]) *["']?(?:${words})${end}`, "i")

const [allowColumn, denyColumn] = [actionOf(allowWords, columnEnd), actionOf(denyWords, columnEnd)]

// In nginx's `geo` and `map`, `0;` allows and `1;` denies. Postfix and Sendmail reject with a code.
const vagueAllow = actionOf(String.raw`${vagueAllowWords}|(?<=\s)0;$`, wordEnd)
const deny = actionOf(String.raw`${denyWords}|reject_[a-z_]+|(?<=\s)1;$|[45]\d\d(?= )|55[04]|error:\S+`, wordEnd)

const exceptions: ReadonlyArray<RegExp> = [
  // A response policy zone. In its older form, a name is an alias of itself.
  /\sCNAME\s+rpz-(?:passthru|tcp-only)\b/i,
  /^(\S*[^\s.])\.?\s+(?:\w+\s+){0,2}CNAME\s+\1\.?$/i,
  // A dynamic rule of uBlock Origin or uMatrix: source, destination, type and action.
  /^\S+ (?:\*|[^\s.]+\.\S+) \S+ (?:allow|noop)$/,
  // ipfilter.dat allows a range whose level is above 127.
  /^[\d.]+ ?- ?[\d.]+ +, +(?:12[89]|1[3-9]\d|2\d\d) +,/,
  // ipset.
  /^\S+ nomatch$/
]

/**
 * An `exception` has the syntax of one in a known format. `allow` is a column or a section of that name.
 * `vagueAllow` is a word such as `OK`, which is an action only in a list whose other lines have actions too.
 */
export type Action = "exception" | "allow" | "vagueAllow" | "deny"

const ofText = (text: string): Action | undefined => {
  if (allowColumn.test(text)) return "allow"
  if (denyColumn.test(text)) return "deny"
  // What follows an action is a remark.
  const allowIndex = vagueAllow.exec(text)?.index
  if (deny.test(text.slice(0, allowIndex))) return "deny"
  return allowIndex === undefined ? undefined : "vagueAllow"
}

/**
 * The cells of a row by column, each with its separator. Only rows of four cells, empty last ones included, have the
 * column `2 of 4`. Rows may be ragged or aligned with several tabs, so an action is also in a column such as `2`.
 */
const cellsOf = ({ raw, text }: Line): ReadonlyMap<string, string> => {
  const [separator, row] = [columnSeparator.exec(text)?.[0] ?? ",", text + (/[^;\t](\t+)$/.exec(raw)?.[1] ?? "")]
  const all = row.match(new RegExp(String.raw`(?:^|[${separator}])(?:"[^"]*"|\s[01];$|[^${separator}])*`, "g")) ?? []
  // The address has no column, unless an action follows it after a space. Within a cell, a separator begins a remark.
  const cells = all.slice(ofText(all[0] ?? "") ? 0 : 1).map((cell) => cell.replace(/(?!^)[,;|\t].+/, ""))
  const columns = new Map(cells.map((cell, index) => [`${index} of ${cells.length}`, cell]))
  for (const [at, cell] of cells.filter((one) => one.trim()).entries()) if (ofText(cell)) columns.set(`${at}`, cell)
  return columns
}

/** A `plainDeny` fills its cell, unopposed. A `command` denies as `block` does, where `blocked` may only describe. */
export type Votes = Map<string, { readonly rows: number; readonly seen: Set<Action | "plainDeny" | "command"> }>

/** Counts a line for each column in which it has an action. */
export const vote = (votes: Votes, line: Line): void => {
  for (const [column, cell] of cellsOf(line)) {
    const [action, { rows, seen }] = [ofText(cell), votes.get(column) ?? { rows: 0, seen: new Set() }]
    if (denyColumn.test(cell) && !allowColumn.test(line.text)) seen.add("plainDeny")
    if (action === "deny" && !/(?:ed|list)$/i.test(deny.exec(cell)?.[0] ?? "")) seen.add("command")
    if (action !== undefined) votes.set(column, { rows: rows + 1, seen: seen.add(action) })
  }
}

/** The column with the most actions, if most rows have one there. */
export const elect = (votes: Votes, rowCount: number): string | undefined => {
  const usual = [...votes].filter(([, { rows }]) => 2 * rows > rowCount)
  // A status may be `OK` or `pass` in every row, and must not outvote a column that blocks first, or in clear words.
  const blocks = usual.some(([, { seen }], at) => seen.has("plainDeny") && (at === 0 || !seen.has("vagueAllow")))
  const rankOf = ([column, { rows, seen }]: (typeof usual)[number]): ReadonlyArray<number> => {
    const [hasFixedWidth, hasClearWords] = [column.includes(" of "), !seen.has("vagueAllow")]
    const tieBreakers = [hasFixedWidth, blocks && seen.has("command"), hasClearWords, seen.has("allow")]
    return [blocks && seen.has("deny"), rows, ...tieBreakers].map(Number)
  }
  return usual.toSorted(Order.flip(Order.mapInput(Order.Array(Order.Number), rankOf)))[0]?.[0]
}

/** Whether the name of a section or of a JSON field says that its addresses are not to be blocked. */
export const isAllowHeading = (name: string): boolean =>
  /(?<![a-z])(?:allow|permit|white_?list|except|exclu|exempt)|^\{ *-block/i.test(name)

/** The name of the section that a line opens: `[allow]`, `allow:`, `"allow": [` or Privoxy's `{-block}`. */
export const headingOf = ({ text }: Line): string | undefined =>
  /^(?:\[[\w -]+\]$|"?[\w-]+"?: ?\[?$|\{ *[+-]block)/.exec(text)?.[0]

/** Makes a function that is given all lines in their order, and returns the action of each or of its section. */
export const makeReader = (column?: string): ((line: Line) => Action | undefined) => {
  let isInAllowSection = false
  return (line) => {
    const heading = headingOf(line)
    if (heading !== undefined) isInAllowSection = isAllowHeading(heading)
    if (exceptions.some((exception) => exception.test(line.text))) return "exception"
    // Words beside the column of actions are remarks. A line without that column may have its action anywhere.
    return ofText((column && cellsOf(line).get(column)) ?? line.text) ?? (isInAllowSection ? "allow" : undefined)
  }
}

const anyAllowWord = new RegExp(String.raw`^(?:${vagueAllowWords}|\+d|direct|resolve|forward|return|nomatch)$`, "i")

/** Whether a field might allow its line. A doubt is enough to withhold advice, so this knows more words. */
export const mayAllow = (field: string): boolean =>
  anyAllowWord.test(field) || (/^[\w:=-]+$/.test(field) && isAllowHeading(field))
