/**
 * Reads one line of a list. By default, the first field is the address, and the rest is a remark.
 * docs/service/COMMANDS.md lists the forms that are read differently.
 */
import { isIP } from "node:net"
import * as Arr from "effect/Array"
import * as Option from "effect/Option"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import * as Output from "../../Output.ts"
import {
  addressLike,
  canonicalize,
  clearHostBits,
  encloses,
  isAddress,
  isNetwork,
  isRange,
  kindOf,
  networksIn,
  p2pRangeOf
} from "./Addresses.ts"
import { hasDefanged } from "./Defanged.ts"
import * as Hosts from "./Hosts.ts"
import { isDShieldRow, type Layout, word } from "./Layout.ts"
import { columnSeparator, dropFields, fieldsOf, type Line, maxLineLength } from "./Lines.ts"

type Fields = ReadonlyArray<string>

/** What is imported from a valid line. */
export interface Accepted {
  readonly addresses: Fields
  /** The end of the line that was not read, without its comment. Empty if the form accounts for the whole line. */
  readonly remark: string
  readonly warning: string | undefined
}

/** The addresses of a line, or why it is invalid. */
export type Outcome = Result.Result<Accepted, string>

/** Returns undefined if the line does not have this form. */
type Form = (line: Line, layout: Layout) => Outcome | undefined

const quote = (text: string): string => Output.json(text.slice(0, 60))

const accept = (addresses: Fields, remark = "", warning?: string): Outcome =>
  Result.succeed({ addresses, remark, warning })

const refuse = (text: string, what = "no IP address, CIDR network, range or domain"): Outcome =>
  Result.fail(`${quote(text)} is ${what}`)

const twoAddresses = "two addresses; write each on a line of its own, or a range with a dash and no spaces"

const severalOrRemarks =
  "either several entries, or one with remarks; put each entry on a line of its own, or choose a column with --column"

const defangedHint = "this line has a defanged address, so restore its usual spelling first"

/** Why a text with a defanged address is invalid. */
export const explainDefanged = (text: string): string => `${quote(text)} is not imported; ${defangedHint}`

/** The warning that `fields` are left out, if there are any. */
export const warnOf = (fields: Fields, why = "counts as a remark"): string | undefined =>
  fields.length === 0 ? undefined : `${quote(fields.join(" "))} is not imported, because it ${why}`

const leaveOut = (fields: Fields, why: string): Outcome => accept([], "", warnOf(fields, why))

const mayBeAddress = (field: string): boolean => isAddress(field) || addressLike.test(field)

/**
 * Accepts an address, and warns of further addresses in its remark. An e-mail address after an IP address or a domain
 * is probably a contact, so it gets no warning.
 */
const withRemark = (address: string, remark: string): Outcome => {
  const mayBeEntry = (field: string): boolean =>
    mayBeAddress(field) && (kindOf(field) !== "e-mail" || kindOf(address) === "e-mail")
  return accept([address], remark, remark === "" ? undefined : warnOf(fieldsOf(remark).filter(mayBeEntry)))
}

const decodeDrop = Schema.decodeUnknownOption(
  Schema.fromJsonString(
    Schema.Union([
      Schema.StructWithRest(Schema.Struct({ cidr: Schema.String }), [Schema.Record(Schema.String, Schema.Unknown)]),
      Schema.Struct({ type: Schema.Literal("metadata") })
    ])
  )
)

/** Reads a line of Spamhaus's DROP list: a JSON object with a network, or the final object with metadata. */
const readDrop: Form = ({ raw, text }) => {
  const object = text.startsWith("{") ? Option.getOrUndefined(decodeDrop(raw.trim())) : undefined
  if (object === undefined) return undefined
  if (!("cidr" in object)) return accept([])
  const foreign = Object.entries(object).filter(([name]) => !["cidr", "sblid", "rir"].includes(name))
  const remark = foreign.map(([name, value]) => `${name}: ${JSON.stringify(value)}`).join(", ")
  return kindOf(object.cidr) === "ip" ? accept([object.cidr], remark) : refuse(object.cidr)
}

/**
 * Reads a hosts line, such as `0.0.0.0 a.example b.example`. It imports the names up to the next `,`, `;` or `|`, or up
 * to the first word that is not an address.
 */
const readHosts: Form = (line, { format }) => {
  const role = Hosts.roleOf(line)
  const [address = "", ...rest] = line.fields
  if (format !== "hosts" && role !== "block") {
    // `0.0.0.0 0.0.0.0` and `0 localhost` can only be hosts lines, so they are skipped in other lists too.
    const isStray = role === "own" && (address === "0" || isIP(rest[0] ?? "") !== 0)
    return isStray ? leaveOut(line.fields, "belongs in a hosts file") : undefined
  }
  if (role === "own" || Hosts.ownName.test(line.text)) return accept([])
  if (role === "mapping") return leaveOut(rest, `is sent to ${address}, not blocked`)
  if (!Hosts.sink.test(address)) return undefined
  const [, column = ""] = /[\s,;|]+([^,;|]*)/.exec(line.text) ?? []
  const names = Arr.takeWhile(fieldsOf(column).filter(Hosts.isForeign), isAddress)
  const remark = rest.filter(Hosts.isForeign).slice(names.length)
  const [next = "-"] = remark
  if (names.length === 0 && next !== "-" && !word.test(next) && !isAddress(next)) return refuse(next)
  // A tab between names is spacing only if a tab also follows the sink. Otherwise it may begin a column.
  const hasTabBetweenNames = names.length > 1 && column.slice(0, column.lastIndexOf(names.at(-1) ?? "")).includes("\t")
  if (hasTabBetweenNames && !line.text.startsWith(`${address}\t`)) return refuse(line.text, severalOrRemarks)
  const readCount = line.fields.indexOf(next, 1 + names.length)
  return accept(names, remark.length === 0 ? "" : dropFields(line.text, readCount), warnOf(remark))
}

/**
 * Reads PeerGuardian's P2P form, `Some name:192.0.2.0-192.0.2.255`. A line such as `a.example ads:FIRST-LAST` is
 * ambiguous. In a P2P file, its range is imported. In any other file, this form does not apply, and the line is read as
 * `a.example` with a remark.
 */
const readP2p: Form = ({ fields, text }, { format }) => {
  const range = p2pRangeOf(text)
  if (range === undefined || kindOf(fields[0] ?? "") === "ip") return undefined
  if (format !== "p2p" && isAddress(fields[0] ?? "")) return undefined
  const name = format === "p2p" ? [] : fieldsOf(text.replace(/:[^:]*$/, ""))
  return isRange(range) ? accept([range], "", warnOf(name.filter(mayBeAddress))) : refuse(range)
}

/**
 * Reads `192.0.2.4 - 192.0.2.8` or `192.0.2.4 to 192.0.2.8` as a range. If more text follows, the line may come from a
 * log, and name an attacker and its target. docs/internals/IMPORT.md says when such a line is refused.
 */
const readSpacedRange: Form = ({ fields, text }) => {
  const [, first = "", link = "", last = "", remark = ""] =
    /^["']?([\da-f.:/]+)(\s*[-–—]\s*|\s+to\s+)([\da-f.:/]+)["']?([\s,;|].*)?$/is.exec(text) ?? []
  if (link === "-" || !isNetwork(first) || !isNetwork(last)) return undefined
  const range = `${first}-${last}`
  const fillsColumn = !link.includes("\t") && /^ *[,;|\t]/.test(remark)
  const isOneNetwork = networksIn(range).length === 1
  const takesRemark = /to/i.test(link) ? fillsColumn && isOneNetwork : fillsColumn || isOneNetwork
  // Between tabs, a dash may be an empty column.
  const fillsLine = remark === "" && !link.includes("\t")
  if (!fillsLine && fields[0] === first && !takesRemark) return refuse(text, twoAddresses)
  return isRange(range) ? withRemark(range, dropFields(remark, 0)) : refuse(range)
}

/**
 * Reads a line of several addresses of one kind. It does not apply if the later addresses probably describe the first:
 * a column after a domain is often its source, and a range after an IP address is often its provider's network.
 */
const readSeveral: Form = ({ fields, text }, { header }) => {
  const [first = "", ...others] = fields
  if (others.length === 0 || (header !== undefined && header.fields.length > 1)) return undefined
  const kind = kindOf(first)
  const hasColumns = columnSeparator.test(text)
  if (kind === undefined || others.some((other) => kindOf(other) !== kind)) return undefined
  if (hasColumns && kind !== "ip" && others.length === 1) return undefined
  const isProvider = (other: string): boolean => (isRange(other) && !isRange(first)) || encloses(other, first)
  const beginsWithPair = fields.slice(0, 2).every((field) => isIP(field) !== 0)
  if (beginsWithPair ? others.length === 1 : others.some(isProvider)) return undefined
  const isRowOfIps = kind === "ip" && others.length > 1 && !/[^\s,;|] +[^\s,;|]/.test(text)
  return !hasColumns || isRowOfIps ? accept(fields) : refuse(text, severalOrRemarks)
}

/**
 * Reads DShield's `192.0.2.0 192.0.2.255 24`. Without the matching prefix length, the line is refused, because it could
 * mean two addresses or a range.
 */
const readTwoAddresses: Form = (line, { format }) => {
  const [first = "", last = "", bits = ""] = line.fields.filter((field) => field !== "-")
  if (isIP(last) === 0 || isIP(first) === 0) return undefined
  if (networksIn(`${first}-${last}`).join() !== `${canonicalize(first)}/${bits}`) return refuse(line.text, twoAddresses)
  const isKnown = format === "dshield" && isDShieldRow(line)
  return accept([`${first}/${bits}`], isKnown ? "" : dropFields(line.text, line.fields.indexOf(bits) + 1))
}

const forms: ReadonlyArray<Form> = [readDrop, readHosts, readP2p, readSpacedRange, readSeveral, readTwoAddresses]

/** Adblock's `example.com##.banner` hides a part of a page. It looks like a domain with a comment. */
export const cosmeticRule = /^\s*[\w.,~*-]+#[@?$%]*##?[^\s#]/

/** Matches a line's end that may be the detached rest of a range or a network, such as `- 20` or `/24`. */
const fragment = /^[^\s,;|]+(?:\s*[\s,;|]["']?\/ ?\d{1,3}| +(?:[-–—]|\.\.) ?[\da-f]{1,4}(?:[.:][\da-f]+)*)$/

const readAnyForm = (line: Line, layout: Layout): Outcome => {
  const { fields, raw, text } = line
  const [first = "", ...remark] = fields
  // Refuse every line of these formats, even a line that happens to be just an address.
  if (layout.format === "html") return refuse(text, "HTML")
  if (layout.format === "apache") return refuse(text, "part of Apache's access rules")
  if (raw.length > maxLineLength) return refuse(text, "longer than 1 MiB; put each address on a line of its own")
  if (cosmeticRule.test(raw) && kindOf(first) !== "ip") return refuse(raw, "an Adblock rule")
  if (line.number === layout.header?.number) return leaveOut(remark.filter(mayBeAddress), "is in the header")
  // Most lines of most lists are just an address, which none of the forms would claim.
  if (layout.format === "plain" && text === first && isAddress(text)) return accept(fields)
  for (const form of forms) {
    const outcome = form(line, layout)
    if (outcome !== undefined) return outcome
  }
  if (!isAddress(first)) {
    const isOwnName = Hosts.ownName.test(first) && remark.every((field) => field === "-")
    return isOwnName ? leaveOut([first], "is no domain") : refuse(first || text)
  }
  return isIP(first) !== 0 && fragment.test(text)
    ? refuse(text, "perhaps a range or a network; write it in full and without spaces, or remove its end")
    : withRemark(first, remark.length === 0 ? "" : dropFields(text, 1))
}

/** Why a network with host bits is invalid: `198.51.100.7/8` may mean one address, or sixteen million. */
export const explainHostBits = (address: string): string =>
  `${quote(address)} is ambiguous, because it has bits beyond its prefix; write ${address.replace(/\/.*/, "")} for the ` +
  `address alone, or ${clearHostBits(address)} for the whole network, as --mask-host-bits does`

/** Reads the addresses of a line. */
export const read = (line: Line, layout: Layout): Outcome => {
  const outcome = readAnyForm(line, layout)
  if (!hasDefanged(line.text)) return outcome
  if (Result.isFailure(outcome)) return Result.fail(`${outcome.failure}; ${defangedHint}`)
  // `0.0.0.0 a[.]example` is valid as the address `0.0.0.0` with a remark, but its author meant the domain.
  return outcome.success.addresses.every((address) => Hosts.sink.test(address))
    ? Result.fail(explainDefanged(line.text))
    : outcome
}
