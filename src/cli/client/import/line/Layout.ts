/**
 * Detects the format of a list from all its lines. A single line can be ambiguous: `192.0.2.7 gateway` is an address
 * with a remark (trailing text) in a plain list, but blocks nothing in a hosts file.
 */
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import { isAddress, isLocal, kindOf, p2pRangeOf } from "./Addresses.ts"
import { hasDefanged } from "./Defanged.ts"
import * as Hosts from "./Hosts.ts"
import type { Line } from "./Lines.ts"

/** The formats of a list, with their names for the user. */
export const formats = {
  plain: "a list of addresses",
  hosts: "a hosts file",
  p2p: "ranges in the P2P format",
  dshield: "DShield's list of networks",
  drop: "Spamhaus's DROP as JSON",
  array: "a JSON array of strings",
  apache: "Apache's access rules",
  html: "a page of HTML"
}

/** The format of a list. */
export type Format = keyof typeof formats

/** What holds for all lines of a list. */
export interface Layout {
  readonly format: Format
  readonly header: Pick<Line, "number" | "fields"> | undefined
  /** Whether some address is followed by a cell in quotes, which may span lines. */
  readonly hasQuotedCells: boolean
  /** The number of the line, such as `# IP; Action`, below which a `;` begins a column even in a comment. */
  readonly semicolonHeaderLine?: number | undefined
}

/** The layout of a list of addresses without a header. */
export const plain: Layout = { format: "plain", header: undefined, hasQuotedCells: false }

/** Matches `[whitelist]`, Privoxy's `{-block}`, `whitelist:` and `"whitelist": [`, but no array of JSON. */
const sectionHeading =
  /^(?:\[+(?![[{"])[^\]]+\]+|\{\s*[+-].*|"?(?=\P{L}*\p{L})[\p{L}\p{M}\p{N}_-]+"?\s*[:：]\s*[[{]?)$/u

/** A spreadsheet quotes a heading, and pads its row with empty cells. */
const unpad = (text: string): string =>
  text.replaceAll(/^[\s,|]+|(?<![\s,;|])[\s,;|]+$/g, "").replace(/^"([^"]*)"$/, "$1")

/** Most lines fail this quick test, also those with the colons of IPv6. */
const mayBeHeading = (text: string): boolean => /[[{]|[:：][\s",;|]*$/.test(text)

/** Whether a line without its comment begins a section. `[2001:db8::1]` does not: it is a misspelt entry. */
export const isSectionHeading = (text: string): boolean => {
  if (!mayBeHeading(text)) return false
  const heading = unpad(text)
  return sectionHeading.test(heading) && kindOf(/^\[\s*([^\s,\]]*)/.exec(heading)?.[1] ?? "") !== "ip"
}

/**
 * Whether a line without its comment is several words and a colon, such as `Never block these:`. Above the first
 * address, that is a title. In a table, a separator without a space after it shows a row instead.
 */
export const isPhraseWithColon = (text: string, isInTable: boolean): boolean => {
  if (!mayBeHeading(text)) return false
  const heading = unpad(text)
  if (isInTable && /[,;|]\S/.test(heading)) return false
  return /(?<!:)[:：]\s*[[{]?$/.test(heading) && /\s/.test(heading) && /\p{L}/u.test(heading)
}

/** DShield's seven columns are: first address, last address, prefix length, attacks, name, country and contact. */
export const isDShieldRow = ({ raw, text }: Line): boolean =>
  /^[\d.]+\s+[\d.]+\s+\d+\s+\d+(?:\s|$)/.test(text) && raw.trim().split("\t").length <= 7

/**
 * What a line looks like. An `idleSink` begins with an address such as `0.0.0.0` but blocks no domain, so it is no
 * evidence for any format. A `preamble` is a line that only a system's hosts file has, such as the line for
 * `broadcasthost`.
 */
type Appearance = "line" | "machine" | "remark" | "idleSink" | "preamble" | "p2p" | "dshield" | "drop" | "quoted"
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
  const { fields, text } = line
  const role = Hosts.roleOf(line)
  return [
    "line",
    role,
    role === "mapping" && classifyMapping(line),
    role === undefined && Hosts.beginsWithSink(text) && "idleSink",
    role === "own" && /broadcasthost|ip6-all/.test(text) && "preamble",
    p2pRangeOf(text) !== undefined && !fields.slice(0, -1).some(isAddress) && "p2p",
    isDShieldRow(line) && "dshield",
    text.startsWith('{"cidr"') && "drop",
    /[,;|\t] *"/.test(text) && /^[^\s,;|]+ *[,;|\t]/.test(text) && isAddress(fields[0] ?? "") && "quoted"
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

/** Whether a format begins with a tag, and so is refused as a whole. */
export const isMarkup = (format: Format): boolean => format === "html" || format === "apache"

/**
 * Matches the start of a section that may hold Apache's access rules, such as `<Limit GET POST>`. Its argument is not
 * of the form `name=`, unlike that of XML such as `<files count="2">`.
 */
const apacheSection = new RegExp(
  String.raw`^<(?:Require(?:All|Any|None)\s*>|(?:Limit|LimitExcept|(?:Files|Directory|Location|Proxy)(?:Match)?|` +
    String.raw`If(?:Module|Version|Define)?|VirtualHost)\s+(?![\w:-]+=)[^\s>])`,
  "i"
)

const formatOf = (count: Count, first: Line | undefined): Format => {
  const blocks = count("block")
  const own = count("own")
  const isUsual = (lines: number): boolean => lines > 0 && 2 * lines >= count("line") - count("idleSink")
  if (first !== undefined && /^<[!?a-z]/i.test(first.text)) return apacheSection.test(first.text) ? "apache" : "html"
  if (count("csvBlock") > 1 && isUsual(count("csvBlock"))) return "hosts"
  if (blocks > 0 && !areStrays(count, first) && (blocks + own > 1 || isUsual(blocks + count("machine")))) return "hosts"
  if (isUsual(own) && (own === count("line") || count("preamble") > 0)) return "hosts"
  return (["p2p", "dshield", "drop"] as const).find((format) => isUsual(count(format))) ?? "plain"
}

/** Matches a single word, such as a heading or a host name. It has no dot or colon, unlike a mistyped address. */
export const word = /^\p{L}[\p{L}\p{N}_-]*$/u

const isHeader = ({ fields, text }: Line): boolean => {
  const [first = "", second = ""] = fields.filter((field) => field !== "-")
  return word.test(first) && !isAddress(second) && !hasDefanged(text) && p2pRangeOf(text) === undefined
}

/** Detects the layout from all lines. */
export const detect = Effect.fnUntraced(function* <E>(
  lines: Stream.Stream<ReadonlyArray<Line>, E>
): Effect.fn.Return<Layout, E> {
  const counts = new Map<Trait, number>()
  const count: Count = (trait) => counts.get(trait) ?? 0
  let first: Line | undefined
  const add = (line: Line): void => {
    if (isSectionHeading(line.text)) return
    first ??= line
    for (const trait of traitsOf(line)) if (trait) counts.set(trait, count(trait) + 1)
  }
  yield* Stream.runForEach(lines, (chunk) => Effect.sync(() => chunk.forEach(add)))
  const header = first !== undefined && count("line") > 1 && isHeader(first) ? first : undefined
  return { format: formatOf(count, first), header, hasQuotedCells: count("quoted") > 0 }
})

/** Names a layout for the user. */
export const describe = ({ format, header }: Layout): string =>
  formats[format] + (header === undefined ? "" : `, with a header on line ${header.number}`)
