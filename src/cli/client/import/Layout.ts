/**
 * Detects the format of a list from all its lines. A single line can be ambiguous: `192.0.2.7 gateway` is an address
 * with a remark (trailing text) in a plain list, but blocks nothing in a hosts file.
 */
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import { isAddress, isLocal, kindOf, p2pRangeOf } from "./Addresses.ts"
import * as Apache from "./Apache.ts"
import { hasDefanged } from "./Defanged.ts"
import * as Hosts from "./Hosts.ts"
import type { Line } from "./Lines.ts"

/**
 * The format of a list. `p2p` is PeerGuardian's format, and `drop` is Spamhaus's DROP as JSON. `apache` and `html`
 * begin with a tag, and are refused as a whole.
 */
export type Format = "plain" | "hosts" | "p2p" | "drop" | "apache" | "html"

/** What holds for all lines of a list. */
export interface Layout {
  readonly format: Format
  readonly header: Line | undefined
}

/** The layout of a list of addresses without a header. */
export const plain: Layout = { format: "plain", header: undefined }

/**
 * What a line looks like. An `idleSink` begins with an address such as `0.0.0.0` but blocks no domain, so it is no
 * evidence for any format. A `preamble` is a line that only a system's hosts file has, such as the line for
 * `broadcasthost`.
 */
type Appearance = "line" | "machine" | "remark" | "idleSink" | "preamble" | "p2p" | "drop"
type Trait = Appearance | Hosts.Role

/** How many lines have a trait. */
type Count = (trait: Trait) => number

/**
 * Whether the words after an IP address name a machine, or are a remark. Undefined for a single word after a public
 * address, which may be either: compare `web1` and `scanner`.
 */
const classifyMapping = ({ fields: [address = "", ...names] }: Line): "machine" | "remark" | undefined => {
  if (isLocal(address) || names.slice(0, 2).some((name) => kindOf(name) === "domain")) return "machine"
  return names.length > 1 ? "remark" : undefined
}

const traitsOf = (line: Line): ReadonlyArray<Trait | false | undefined> => {
  const [{ fields, text }, role] = [line, Hosts.roleOf(line)]
  return [
    "line",
    role,
    role === "mapping" && classifyMapping(line),
    role === undefined && Hosts.beginsWithSink(text) && "idleSink",
    role === "own" && /broadcasthost|ip6-all/.test(text) && "preamble",
    p2pRangeOf(text) !== undefined && !fields.slice(0, -1).some(isAddress) && "p2p",
    text.startsWith('{"cidr"') && "drop"
  ]
}

/**
 * A file with only one line like `0.0.0.0 a.example` is a plain list if it has more than this many lines like
 * `192.0.2.7 gateway`. The limit is low, because one hosts line is easily pasted into another list.
 */
const maxMappingsOfLoneLine = 3

/**
 * With several hosts lines, the file is a plain list if it has more than this many lines like `192.0.2.7 gateway` for
 * each hosts line. This limit is higher, because several hosts lines are rarely pasted in by accident.
 */
const maxMappingsPerLine = 10

/**
 * Whether the file is a plain list of addresses with remarks, into which a few hosts lines were pasted. In doubt the
 * answer is no: reading a hosts file as a plain list would block the machines that it names.
 */
const areStrays = (count: Count, first: Line | undefined): boolean => {
  const hostsLines = count("block") + count("own")
  // A system's hosts file begins with a name such as `localhost`, and may then name any number of machines.
  const machines = first !== undefined && Hosts.roleOf(first) === "own" ? count("machine") : 0
  const maxMappings = hostsLines === 1 ? maxMappingsOfLoneLine : maxMappingsPerLine * hostsLines
  return count("remark") >= hostsLines || count("mapping") - machines > maxMappings
}

/** Whether the first line of an input begins with a tag: of HTML, or of a section of Apache's configuration. */
export const beginsWithTag = (text: string): boolean => /^<[!?a-z]/i.test(text)

const formatOf = (count: Count, first: Line | undefined): Format => {
  const [blocks, own] = [count("block"), count("own")]
  const isUsual = (lines: number): boolean => lines > 0 && 2 * lines >= count("line") - count("idleSink")
  if (first !== undefined && beginsWithTag(first.text)) return Apache.opensSection(first.text) ? "apache" : "html"
  if (count("csvBlock") > 1 && isUsual(count("csvBlock"))) return "hosts"
  if (blocks > 0 && !areStrays(count, first) && (blocks + own > 1 || isUsual(blocks + count("machine")))) return "hosts"
  if (isUsual(own) && (own === count("line") || count("preamble") > 0)) return "hosts"
  if (isUsual(count("p2p"))) return "p2p"
  return isUsual(count("drop")) ? "drop" : "plain"
}

/** Matches a single word, such as a heading or a host name. It has no dot or colon, unlike a mistyped address. */
export const word = /^\p{L}[\p{L}\p{N}_-]*$/u

const isHeader = ({ fields, text }: Line): boolean => {
  const [first = "", second = ""] = fields.filter((field) => field !== "-")
  return word.test(first) && !isAddress(second) && !hasDefanged(text) && p2pRangeOf(text) === undefined
}

/** Detects the layout from all lines. `visit` gets each line too, which saves its caller a pass. */
export const detect = Effect.fnUntraced(function* <E>(
  lines: Stream.Stream<ReadonlyArray<Line>, E>,
  visit?: (line: Line) => void
): Effect.fn.Return<Layout, E> {
  const counts = new Map<Trait, number>()
  const count: Count = (trait) => counts.get(trait) ?? 0
  let first: Line | undefined
  const add = (line: Line): void => {
    first ??= line
    visit?.(line)
    for (const trait of traitsOf(line)) if (trait) counts.set(trait, count(trait) + 1)
  }
  yield* Stream.runForEach(lines, (chunk) => Effect.sync(() => chunk.forEach(add)))
  const header = first !== undefined && count("line") > 1 && isHeader(first) ? first : undefined
  return { format: formatOf(count, first), header }
})

const names: Record<Format, string> = {
  plain: "a list of addresses",
  hosts: "a hosts file",
  p2p: "ranges in the P2P format",
  drop: "Spamhaus's DROP as JSON",
  apache: "Apache's access rules",
  html: "a page of HTML"
}

/** Names a layout for the user. */
export const describe = ({ format, header }: Layout): string =>
  names[format] + (header === undefined ? "" : `, with a header on line ${header.number}`)
