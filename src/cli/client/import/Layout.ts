/**
 * Decides once, from all lines, what a list is. No single line can tell: `192.0.2.7 gateway` is an entry with a remark
 * in one list, and blocks nothing in a hosts file.
 */
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import * as Actions from "./Actions.ts"
import { isAddress, isLocal, p2pRangeOf } from "./Addresses.ts"
import * as Hosts from "./Hosts.ts"
import type { Line } from "./Lines.ts"

/** An `ambiguous` list has at least as many lines like `192.0.2.7 gateway` as like `0.0.0.0 a.example`. */
export type Format = "plain" | "hosts" | "ambiguous" | "p2p" | "drop" | "html"

/** What holds for all lines of a list. */
export interface Layout {
  readonly format: Format
  readonly header: Line | undefined
  /** Whether the list does nothing but allow. Its lines are then its entries, and no exceptions. */
  readonly isAllowlist: boolean
  /** The actions whose lines are left out. */
  readonly excluded: ReadonlyArray<Actions.Action>
}

/** An `idleSink` has no domain, and fits any list. A `preamble` is a line that only a system's hosts file has. */
type Trait =
  | Hosts.Role
  | Actions.Action
  | "line"
  | "localMapping"
  | "nullBlock"
  | "idleSink"
  | "preamble"
  | "p2p"
  | "drop"

/** How many lines have a trait. */
type Count = (trait: Trait) => number

const traitsOf = (line: Line): ReadonlyArray<Trait | false | undefined> => {
  const [{ fields, text }, role] = [line, Hosts.roleOf(line)]
  return [
    "line",
    role,
    role === "mapping" && isLocal(fields[0] ?? "") && "localMapping",
    role === "block" && Hosts.nullSink.test(fields[0] ?? "") && "nullBlock",
    role === undefined && Hosts.sink.test(text.replace(/\s.*/s, "")) && "idleSink",
    role === "own" && /broadcasthost|ip6-all/.test(text) && "preamble",
    p2pRangeOf(text) !== undefined && !fields.slice(0, -1).some(isAddress) && "p2p",
    text.startsWith('{"cidr"') && "drop"
  ]
}

const formatOf = (count: Count): Format => {
  const [blocks, own] = [count("block"), count("own")]
  const isUsual = (lines: number): boolean => lines > 0 && 2 * lines >= count("line") - count("idleSink")
  if (count("csvBlock") > 1 && isUsual(count("csvBlock"))) return "hosts"
  if (blocks > 0) {
    // The hosts file of a real machine may name any number of its neighbours.
    const neighbours = own > 0 && (blocks > 1 || count("nullBlock") > 0) ? count("localMapping") : 0
    if (blocks + own <= count("mapping") - neighbours) return "ambiguous"
    if (blocks > 1 || isUsual(blocks + own + neighbours)) return "hosts"
  }
  if (isUsual(own) && (own === count("line") || count("preamble") > 0)) return "hosts"
  if (isUsual(count("p2p"))) return "p2p"
  return isUsual(count("drop")) ? "drop" : "plain"
}

const policyOf = (count: Count, rowCount: number): Pick<Layout, "excluded" | "isAllowlist"> => {
  const allowing = count("allow") + count("vagueAllow")
  if (allowing > 0 && allowing >= rowCount) return { isAllowlist: true, excluded: ["exception"] }
  const hasActions = count("deny") > 0 && 2 * (allowing + count("deny")) > rowCount
  return { isAllowlist: false, excluded: hasActions ? ["exception", "allow", "vagueAllow"] : ["exception", "allow"] }
}

/** One label, such as the name of a column or of a machine. A mistyped address has a dot or a colon. */
export const word = /^\p{L}[\p{L}\p{N}_-]*$/u

const isHeader = ({ fields, text }: Line): boolean => {
  const [first = "", second = ""] = fields.filter((field) => field !== "-")
  return word.test(first) && !isAddress(second) && p2pRangeOf(text) === undefined
}

/** Reads all lines of a list. */
export const detect = Effect.fnUntraced(function* <E>(
  lines: Stream.Stream<ReadonlyArray<Line>, E>
): Effect.fn.Return<Layout, E> {
  const counts = new Map<Trait, number>()
  const count: Count = (trait) => counts.get(trait) ?? 0
  const actionOf = Actions.makeReader()
  let first: Line | undefined
  const add = (line: Line): void => {
    first ??= line
    // A header may have a column that is called `allow`.
    const action = line === first && isHeader(line) ? undefined : actionOf(line)
    for (const trait of [...traitsOf(line), action]) if (trait) counts.set(trait, count(trait) + 1)
  }
  yield* Stream.runForEach(lines, (chunk) => Effect.sync(() => chunk.forEach(add)))
  const header = first !== undefined && count("line") > 1 && isHeader(first) ? first : undefined
  return {
    format: /^<[!?a-z]/i.test(first?.text ?? "") ? "html" : formatOf(count),
    header,
    ...policyOf(count, count("line") - (header === undefined ? 0 : 1))
  }
})

const names: Record<Format, string> = {
  plain: "a list of addresses",
  hosts: "a hosts file",
  ambiguous: "a list of addresses with remarks",
  p2p: "ranges in the P2P format",
  drop: "Spamhaus's DROP as JSON",
  html: "a page of HTML"
}

/** Names a layout for the user. */
export const describe = ({ format, header }: Layout): string =>
  names[format] + (header === undefined ? "" : `, with a header on line ${header.number}`)
