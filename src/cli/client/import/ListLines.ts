/**
 * What the lines of a published list mean: addresses with comments and further columns, a hosts file, or Spamhaus's JSON.
 *
 * One rule holds for all: an address outside a comment is imported or reported. The exceptions are no entries at all: the machine's own
 * names, the address that a hosts file maps names to, the name of a range, and the contact address beside an entry.
 */
import { isIP } from "node:net"
import * as Option from "effect/Option"
import * as Schema from "effect/Schema"
import * as Output from "../Output.ts"
import { expand, isAddress, isNetwork, kindOf, networksIn } from "./Addresses.ts"
import * as Formats from "./Formats.ts"

/** What the lines so far have shown the list to be. A `table` has a header that names several columns. */
export type Layout = "unknown" | "plain" | "table" | "html"

/** A line that is read. */
export interface Valid {
  readonly _tag: "Valid"
  readonly addresses: ReadonlyArray<string>
  /** Names the addresses that are on the line, but are not imported. */
  readonly warning?: string | undefined
}

/** A line of which nothing is imported. */
export interface Invalid {
  readonly _tag: "Invalid"
  readonly reason: string
  readonly format: Formats.Format | undefined
}

/** The first row, if it looks like a header. It is one only if other rows follow. */
export interface Header {
  readonly _tag: "Header"
  readonly ifFollowed: Valid
  readonly ifAlone: Invalid
}

/** The meaning of a line that is neither blank nor a comment. */
export type Row = Valid | Invalid | Header

const quote = (text: string): string => Output.json(text.slice(0, 60))

const valid = (addresses: ReadonlyArray<string>, leftOut?: string, why = "counts as a further column"): Valid => ({
  _tag: "Valid",
  addresses: addresses.flatMap(expand),
  warning: leftOut === undefined ? undefined : `${quote(leftOut)} is not imported, because it ${why}`
})

const noAddress = (field: string): Invalid => ({
  _tag: "Invalid",
  reason: `${quote(field)} is no IP address, CIDR network, range or domain`,
  format: undefined
})

const foreign = (text: string, format: Formats.Format): Invalid => ({
  _tag: "Invalid",
  reason: `${quote(text)} is ${format.name}`,
  format
})

/** A comment, or Excel's `sep=;`. */
const comment = /^[\s"']*(?:[;!]|\/\/|sep=).*|(?:#|\s;|\s\/\/).*/s

/** Adblock's `example.com##.banner` hides a part of a page. It looks like a domain with a comment. */
const cosmeticRule = /^[\w.,~*-]+#[@?$%]*##?[^\s#]/

/** PeerGuardian's P2P format has a name before each range. An address in that place is an entry. */
const p2pName = /^(?!\d+(?:\.\d+){3}[\s,;|/]).*:(?=\d+(?:\.\d+){3}\s*-\s*\d+(?:\.\d+){3}\s*$)/

const spacedRange = /(?<![\w.:/])([\da-f.:/]+)\s*(?:[-–—]|\sto\s)\s*([\da-f.:/]+)/gi

/** The words and columns of a text, without their quotes. A range is one field. The first is empty if the text begins with a separator. */
const fieldsOf = (text: string): ReadonlyArray<string> =>
  text
    .replace(p2pName, "")
    .replaceAll(spacedRange, (all, from: string, to: string) =>
      isNetwork(from) && isNetwork(to) ? `${from}-${to}` : all
    )
    .split(/[\s,;|]+/)
    .map((field) => field.replaceAll(/^["']|["']$/g, ""))
    .filter((field, index) => index === 0 || (field !== "" && field !== "-"))

const decodeDrop = Schema.decodeUnknownOption(
  Schema.fromJsonString(
    Schema.Union([Schema.Struct({ cidr: Schema.String }), Schema.Struct({ type: Schema.Literal("metadata") })])
  )
)

/** Spamhaus's DROP has an object for each network, and a last one about the list. */
const readDrop = (line: string): Row | undefined =>
  Option.getOrUndefined(
    Option.map(decodeDrop(line), (object) => {
      if (!("cidr" in object)) return valid([])
      return kindOf(object.cidr) === "ip" ? valid([object.cidr]) : noAddress(object.cidr)
    })
  )

/** Where a hosts file sends the names that it blocks. */
const sink = /^(?:0|0\.0\.0\.0|127\.0\.0\.1|(?:0?::|(?:0:){7})[01]?)$/

/** Loopback, broadcast, link-local and multicast. Any other address is an entry, even if its reverse lookup says `localhost`. */
const ownAddress = /^(?:127\.|255\.255\.255\.255$|f[ef]..::)/i

/** Debian gives this address to the machine's host name. */
const hostNameAddress = "127.0.1.1"

const ownName = /^(?:local|localhost[46]?(?:\.localdomain[46]?)?|broadcasthost|ipv?6-[a-z]+)$/i

/** One label, such as the name of a column or of a machine in the local network. */
const word = /^\p{L}[\p{L}\p{N}_-]*$/u

/** An address, white space and then something with a letter. In other lists that is a remark; a count or a date has no letter. */
const mapping = /^\S+\s+\S*\p{L}/u

/** The names that a hosts file sends to a sink. */
const readNames = (names: ReadonlyArray<string>): Valid | Invalid => {
  const others = names.filter((name) => !ownName.test(name) && !sink.test(name))
  const mistyped = others.find((name) => !isAddress(name) && !word.test(name))
  if (mistyped !== undefined) return noAddress(mistyped)
  const local = others.find((name) => word.test(name))
  return valid(others.filter(isAddress), local, "is no domain")
}

/** Whether a line sends a domain to a sink, which makes its list a hosts file. */
export const blocksDomain = (line: string): boolean => {
  // This sees every line of other lists, and most need not be split.
  if (!sink.test(/[\d.:]+/.exec(line)?.[0] ?? "")) return false
  const [address = "", ...names] = fieldsOf(line.replace(comment, ""))
  const firstName = names.find((name) => !ownName.test(name))
  return sink.test(address) && kindOf(firstName ?? "") === "domain"
}

/** Reads a line of a hosts file. Undefined if it maps no name, as a plain address does. */
const readHosts = (text: string, [address = "", ...names]: ReadonlyArray<string>): Row | undefined => {
  if (sink.test(address)) return readNames(names)
  return isIP(address) !== 0 && mapping.test(text)
    ? valid([], names[0], `is sent to ${address}, not blocked`)
    : undefined
}

/** Whether a line only names the machine itself. A hosts file that blocks nothing still has such lines. */
const isOwn = ([first = "", ...names]: ReadonlyArray<string>): boolean =>
  names.length === 0
    ? ownName.test(first)
    : first === hostNameAddress ||
      ((sink.test(first) || ownAddress.test(first)) && names.every((name) => ownName.test(name) || sink.test(name)))

/** What a field has if it is a mistyped IPv4 address or domain, or contains one. */
const addressLike = /\d(?:\.\d+){3}|\.\p{L}{2}/u

/** After an IP address: what may complete a range or a network, as `- 20` and `/24` do. */
const fragment = /[\s,;|]["']?([-–—/] ?[\da-f]{1,4}(?:[.:][\da-f]+)*)\s*$/

/** Reads a line that begins with an address. It is a list of its own if it has nothing but addresses of one kind. */
const readAddresses = (layout: Layout, text: string, fields: ReadonlyArray<string>): Row => {
  const [first = "", second = "", third] = fields
  const [kind, ...kinds] = fields.map(kindOf)
  // The second column beside a domain is often its source, which must not be blocked.
  const hasColumns = layout === "table" || (kind !== "ip" && /[,;|\t]/.test(text.trim()))
  const isList = !hasColumns && kinds.every((other) => other === kind)
  if (isIP(first) !== 0 && isIP(second) !== 0 && (!isList || third === undefined)) {
    // DShield's third column is the length of the prefix, which leaves no doubt.
    const network = `${first}/${third}`
    const isExact = networksIn(`${first}-${second}`).join() === network
    return isExact ? valid([network]) : foreign(text, Formats.twoAddresses)
  }
  if (isList) return valid(fields)
  const mayBeEntry = (field: string, index: number): boolean =>
    kinds[index] === undefined ? addressLike.test(field) : kinds[index] !== "e-mail" || kind === "e-mail"
  const further = fields.slice(1).filter(mayBeEntry).join(" ")
  return valid([first], further || (isIP(first) === 0 ? undefined : fragment.exec(text)?.[1]))
}

/** Reads a line without white space around it. Returns no row for a blank line or a comment. */
export const read = (before: Layout, line: string, isHosts: boolean): readonly [Layout, Row | undefined] => {
  const isFirst = before === "unknown"
  const layout = isFirst ? "plain" : before
  const text = line.replace(comment, "")
  const fields = fieldsOf(text)
  const [first = "", second] = fields
  if (first === "" && second === undefined) return [before, undefined]
  // A page may well have lines with nothing but an address, so none of it counts.
  if (before === "html" || (isFirst && /^<[!?a-z]/i.test(line))) return ["html", foreign(line, Formats.html)]
  const drop = line.startsWith("{") ? readDrop(line) : undefined
  if (drop !== undefined) return [layout, drop]
  if (cosmeticRule.test(line) && kindOf(first) !== "ip") return [layout, foreign(line, Formats.adblock)]
  if (isOwn(fields)) return [layout, valid([])]
  const hosts = isHosts ? readHosts(text, fields) : undefined
  if (hosts !== undefined) return [layout, hosts]
  if (isAddress(first)) return [layout, readAddresses(before, text, fields)]
  const format = Formats.ofLine(line)
  const invalid = format === undefined ? noAddress(first) : foreign(line, format)
  if (!isFirst || !word.test(first) || isAddress(second ?? "")) return [layout, invalid]
  const ifFollowed = valid([], fields.find(isAddress), "is in the header")
  return [second === undefined ? layout : "table", { _tag: "Header", ifFollowed, ifAlone: invalid }]
}
