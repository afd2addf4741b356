/**
 * Decides once, from all lines, what a list is. No single line can tell: `192.0.2.7 gateway` is an entry with a remark
 * in one list, and blocks nothing in a hosts file.
 */
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import * as ActionColumn from "./ActionColumn.ts"
import * as Actions from "./Actions.ts"
import { isAddress, isLocal, kindOf, p2pRangeOf } from "./Addresses.ts"
import * as Hosts from "./Hosts.ts"
import type { Line } from "./Lines.ts"

/** What a list is, by most of its lines. */
export type Format = "plain" | "hosts" | "p2p" | "drop" | "html"

/** What holds for all lines of a list. */
export interface Layout {
  readonly format: Format
  readonly header: Line | undefined
  readonly actionColumn: ActionColumn.Column | undefined
  /** Whether no line denies and most allow. The lines are then the entries of the list, and no exceptions. */
  readonly isAllowlist: boolean
  /** The actions whose lines are left out. */
  readonly excluded: ReadonlyArray<Actions.Action>
}

/** The layout of a list of addresses without a header, in which no word allows or denies. */
export const plain: Layout = {
  format: "plain",
  header: undefined,
  actionColumn: undefined,
  isAllowlist: false,
  excluded: []
}

/** An `idleSink` has no domain, and fits any list. A `preamble` is a line that only a system's hosts file has. */
type Appearance = "line" | "bare" | "heading" | "machine" | "remark" | "idleSink" | "preamble" | "p2p" | "drop"
type Trait = Appearance | Hosts.Role | Actions.Action

/** How many lines have a trait. */
type Count = (trait: Trait) => number

/** What a mapping looks like. One word after a public address may be either, as `web1` and `scanner` are. */
const classifyMapping = ({ fields: [address = "", ...names] }: Line): "machine" | "remark" | undefined => {
  if (isLocal(address) || names.slice(0, 2).some((name) => kindOf(name) === "domain")) return "machine"
  return names.length > 1 ? "remark" : undefined
}

const traitsOf = (line: Line): ReadonlyArray<Trait | false | undefined> => {
  const [{ fields, text }, role] = [line, Hosts.roleOf(line)]
  return [
    "line",
    fields.length === 1 && "bare",
    Actions.headingOf(line) !== undefined && "heading",
    role,
    role === "mapping" && classifyMapping(line),
    role === undefined && Hosts.sink.test(text.replace(/\s.*/s, "")) && "idleSink",
    role === "own" && /broadcasthost|ip6-all/.test(text) && "preamble",
    p2pRangeOf(text) !== undefined && !fields.slice(0, -1).some(isAddress) && "p2p",
    text.startsWith('{"cidr"') && "drop"
  ]
}

/** A lone hosts line is easily pasted into another list, so it explains only the few machines of a small hosts file. */
const maxMappingsOfLoneLine = 3

/** Several hosts lines are hardly an accident, so it takes an order of magnitude more mappings to outweigh them. */
const maxMappingsPerLine = 10

/**
 * Whether the lines of a hosts file are strays among addresses with remarks, such as their reverse lookups. In doubt
 * they are not, since the machines that a hosts file names would be blocked.
 */
const areStrays = (count: Count, first: Line | undefined): boolean => {
  const hostsLines = count("block") + count("own")
  // A system's hosts file begins with its own names, and may then name any number of machines.
  const machines = first !== undefined && Hosts.roleOf(first) === "own" ? count("machine") : 0
  const maxMappings = hostsLines === 1 ? maxMappingsOfLoneLine : maxMappingsPerLine * hostsLines
  return count("remark") >= hostsLines || count("mapping") - machines > maxMappings
}

/** Whether the first line of an input begins a page of HTML. */
export const beginsHtml = (text: string): boolean => /^<[!?a-z]/i.test(text)

const formatOf = (count: Count, first: Line | undefined): Format => {
  const [blocks, own] = [count("block"), count("own")]
  const isUsual = (lines: number): boolean => lines > 0 && 2 * lines >= count("line") - count("idleSink")
  if (beginsHtml(first?.text ?? "")) return "html"
  if (count("csvBlock") > 1 && isUsual(count("csvBlock"))) return "hosts"
  if (blocks > 0 && !areStrays(count, first) && (blocks + own > 1 || isUsual(blocks + count("machine")))) return "hosts"
  if (isUsual(own) && (own === count("line") || count("preamble") > 0)) return "hosts"
  if (isUsual(count("p2p"))) return "p2p"
  return isUsual(count("drop")) ? "drop" : "plain"
}

const policyOf = (count: Count, rowCount: number): Pick<Layout, "excluded" | "isAllowlist"> => {
  const allowing = count("allow") + count("vagueAllow")
  // A hosts line denies without a word, and so does an address outside the sections that allow.
  const denies = count("deny") + count("block") + count("heading") > 0 && allowing < rowCount
  if (!denies && 2 * allowing > rowCount) return { isAllowlist: true, excluded: ["exception"] }
  const hasActions = count("deny") > 0 && 2 * (allowing + count("deny")) > rowCount
  return { isAllowlist: false, excluded: hasActions ? ["exception", "allow", "vagueAllow"] : ["exception", "allow"] }
}

/** One label, such as the name of a column or of a machine. A mistyped address has a dot or a colon. */
export const word = /^\p{L}[\p{L}\p{N}_-]*$/u

const isHeader = ({ fields, text }: Line): boolean => {
  const [first = "", second = ""] = fields.filter((field) => field !== "-")
  return word.test(first) && !isAddress(second) && p2pRangeOf(text) === undefined
}

/** Reads all lines of a list. If most rows have an action in one column, it reads them again to count only those. */
export const detect = Effect.fnUntraced(function* <E>(
  lines: Stream.Stream<ReadonlyArray<Line>, E>,
  actionColumn?: ActionColumn.Column
): Effect.fn.Return<Layout, E> {
  const counts = new Map<Trait, number>()
  const count: Count = (trait) => counts.get(trait) ?? 0
  const actionOf = Actions.makeReader()
  const table: ActionColumn.Tally = { columns: new Map(), emptyCountByIndex: [] }
  let first: Line | undefined
  const add = (line: Line): void => {
    first ??= line
    // A header may have a column that is called `allow`.
    const action =
      line === first && isHeader(line) ? undefined : actionOf(line, ActionColumn.select(actionColumn, line))
    if (action !== undefined && actionColumn === undefined) ActionColumn.tally(table, line)
    for (const trait of [...traitsOf(line), action]) if (trait) counts.set(trait, count(trait) + 1)
  }
  yield* Stream.runForEach(lines, (chunk) => Effect.sync(() => chunk.forEach(add)))
  const header = first !== undefined && count("line") > 1 && isHeader(first) ? first : undefined
  const rowCount = count("line") - (header === undefined ? 0 : 1)
  const chosen = ActionColumn.choose(table, rowCount - count("bare"))
  if (chosen !== undefined) return yield* detect(lines, chosen)
  return { format: formatOf(count, first), header, actionColumn, ...policyOf(count, rowCount) }
})

const names: Record<Format, string> = {
  plain: "a list of addresses",
  hosts: "a hosts file",
  p2p: "ranges in the P2P format",
  drop: "Spamhaus's DROP as JSON",
  html: "a page of HTML"
}

/** Names a layout for the user. */
export const describe = ({ format, header }: Layout): string =>
  names[format] + (header === undefined ? "" : `, with a header on line ${header.number}`)
