/**
 * What a list may name: IP addresses, CIDR networks, ranges of addresses, domains and e-mail addresses.
 */
import { isIP } from "node:net"
import ipaddr from "ipaddr.js"

/** Networks and ranges are of the kind `ip`. */
export type Kind = "ip" | "domain" | "e-mail"

const widthBitsOf = (address: string): number => (address.includes(":") ? 128 : 32)

/** Whether a text is an IP address or a CIDR network. */
export const isNetwork = (text: string): boolean => {
  const slash = text.indexOf("/")
  if (slash === -1) return isIP(text) !== 0
  const address = text.slice(0, slash)
  const bits = text.slice(slash + 1)
  return /^(?:0|[1-9]\d*)$/.test(bits) && isIP(address) !== 0 && Number(bits) <= widthBitsOf(address)
}

/** The hexadecimal digits of some groups of an IPv6 address. The last group may be an IPv4 address. */
const toHex = (groups: string): string => {
  let hex = ""
  for (const group of groups === "" ? [] : groups.split(":")) {
    hex += group.includes(".") ? toInteger(group).toString(16).padStart(8, "0") : group.padStart(4, "0")
  }
  return hex
}

/** The bits of a valid address. ipaddr.js takes several times as long, since it checks the address again. */
const toInteger = (address: string): bigint => {
  if (widthBitsOf(address) === 32) return BigInt(address.split(".").reduce((sum, byte) => 256 * sum + Number(byte), 0))
  const [head = "", tail = ""] = address.replace(/%.*/, "").split("::").map(toHex)
  return BigInt(`0x${head}${tail.padStart(32 - head.length, "0")}`)
}

/** Matches the last two groups of an address that a socket ends with four decimal bytes, as in `::ffff:192.0.2.7`. */
const embeddedIpv4 = /(?<=^::(?:ffff:)?)(\w+):(\w+)$/

const toDecimalBytes = (group: string): string => {
  const bits = Number.parseInt(group, 16)
  return `${bits >> 8}.${bits & 0xff}`
}

/** The host of a URL has the form of RFC 5952. `SocketAddress` has it too, but makes an import a quarter slower. */
const formatIpv6 = (address: string): string =>
  new URL(`http://[${address}]`).hostname
    .slice(1, -1)
    .replace(embeddedIpv4, (_, high: string, low: string) => `${toDecimalBytes(high)}.${toDecimalBytes(low)}`)

/**
 * Matches all that a socket may spell differently: a capital, an embedded IPv4 address, a leading zero, and a `::` that
 * stands for only one group. Most addresses of a published list have none of these.
 */
const mayBeRespelt = /[A-F.]|^[0:]|:0|^(?=.*::)(?:\w+:+){6}\w/

/** A valid address or network as a socket spells it. A zone and a prefix length stay as they are. */
export const canonicalize = (valid: string): string =>
  widthBitsOf(valid) === 128 && mayBeRespelt.test(valid) ? valid.replace(/^[^%/]+/, formatIpv6) : valid

const toAddress = (integer: bigint, widthBits: number): string => {
  const bytes = Buffer.from(integer.toString(16).padStart(widthBits / 4, "0"), "hex")
  return canonicalize(ipaddr.fromByteArray([...bytes]).toString())
}

/**
 * The fewest CIDR networks that cover the range `FIRST-LAST`. There are none if the text is no range. A single address
 * has no `/32`.
 */
export const networksIn = (range: string): ReadonlyArray<string> => {
  if (!range.includes("-")) return []
  const [, first = "", last = ""] = /^([\da-f.:]+)-([\da-f.:]+)$/i.exec(range) ?? []
  if (isIP(first) === 0 || isIP(first) !== isIP(last)) return []
  const widthBits = widthBitsOf(first)
  const end = toInteger(last) + 1n
  const networks: Array<string> = []
  for (let start = toInteger(first); start < end;) {
    let size = 1n
    let prefixBits = widthBits
    while (start % (2n * size) === 0n && start + 2n * size <= end) {
      size *= 2n
      prefixBits--
    }
    networks.push(toAddress(start, widthBits) + (size === 1n ? "" : `/${prefixBits}`))
    start += size
  }
  return networks
}

/** Whether a text is a range, `FIRST-LAST`. */
export const isRange = (text: string): boolean => networksIn(text).length > 0

/** The range at the end of a line in PeerGuardian's P2P format, `NAME:FIRST-LAST`. */
export const p2pRangeOf = (text: string): string | undefined =>
  /:(\d+(?:\.\d+){3})\s*-\s*(\d+(?:\.\d+){3})$/.exec(text)?.slice(1).join("-")

/** A network as a range of 128-bit integers. IPv4 addresses are mapped into ::ffff:0:0/96. */
interface Span {
  readonly first: bigint
  readonly last: bigint
}

const spanOf = (network: string): Span => {
  const [address = "", prefixBits] = network.split("/")
  const widthBits = widthBitsOf(address)
  const written = toInteger(address) + (widthBits === 32 ? 0xffff_0000_0000n : 0n)
  const hostMask = (1n << BigInt(widthBits - Number(prefixBits ?? widthBits))) - 1n
  return { first: written & ~hostMask, last: written | hostMask }
}

/**
 * For a network with host bits, such as `198.51.100.7/8`, the network without them: `198.0.0.0/8`. Undefined for any
 * other valid address.
 */
export const clearHostBits = (valid: string): string | undefined => {
  if (!valid.includes("/")) return undefined
  const [address = "", prefixBits] = valid.split("/")
  const widthBits = widthBitsOf(address)
  const written = toInteger(address)
  const hostBits = BigInt.asUintN(widthBits - Number(prefixBits), written)
  if (hostBits === 0n) return undefined
  const zone = /%.*/.exec(address)?.[0] ?? ""
  return `${toAddress(written - hostBits, widthBits)}${zone}/${prefixBits}`
}

/** Whether a network or range has all addresses of another, and more. False for any other text. */
export const encloses = (outer: string, inner: string): boolean => {
  const [a, b] = [outer, inner].map((text) => {
    const [from = "", to = from] = isRange(text) ? text.split("-") : [text]
    return isNetwork(from) ? { first: spanOf(from).first, last: spanOf(to).last } : undefined
  })
  if (a === undefined || b === undefined) return false
  return a.first <= b.first && b.last <= a.last && a.last - a.first > b.last - b.first
}

const localSpans: ReadonlyArray<Span> = [
  ["127.0.0.0/8", "::1"],
  ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "fc00::/7"],
  ["169.254.0.0/16", "fe80::/10"]
].flatMap((networks) => networks.map(spanOf))

/** Matches the first byte or group of each of the `localSpans`, and a network so wide that it may begin elsewhere. */
const mayBeLocal = /^(?:1(?:00?|27|69|72|92)\.|[0:]|f[c-e])|\/\d$/i

/** Whether a text is an address or a network with any loopback, private or link-local address in it. */
export const isLocal = (text: string): boolean => {
  if (!mayBeLocal.test(text) || !isNetwork(text)) return false
  const { first, last } = spanOf(text)
  return localSpans.some((local) => first <= local.last && local.first <= last)
}

/** Matches text that resembles an IPv4 address or a domain, even if it is mistyped. */
export const addressLike = /\d(?:\.\d+){3}|\.\p{L}{2}/u

/** A domain, perhaps with a wildcard, or an e-mail address. */
const name = /^(?:[\w.+-]+@|\*?\.)?(?:[\p{L}\p{M}\p{N}_-]+\.)+\p{L}[\p{L}\p{M}\p{N}-]+\.?$/u

/** Undefined if the text is no address. */
export const kindOf = (text: string): Kind | undefined => {
  // Most fields of a table are plain words, which the parsers below are slow to refuse.
  if (!/[.:]/.test(text)) return undefined
  if (isNetwork(text) || isRange(text)) return "ip"
  if (name.test(text)) return text.includes("@") ? "e-mail" : "domain"
  return undefined
}

/** Whether a text is an address of any kind. */
export const isAddress = (text: string): boolean => kindOf(text) !== undefined

/** Whether the first word of a text is an address. */
export const beginsWithAddress = (text: string): boolean => isAddress(/^'?([^\s,;|']*)/.exec(text)?.[1] ?? "")

const capitalOrFinalDot = /\p{Lu}|\.$/u

/**
 * What an address is stored as, which is how a server looks it up: a range as its networks, an IP address or a network
 * in its canonical form, and a name in lower case, without a final dot.
 */
export const expand = (address: string): ReadonlyArray<string> => {
  const networks = networksIn(address)
  if (networks.length > 0) return networks
  // No name has a colon.
  if (address.includes(":")) return [canonicalize(address)]
  return [capitalOrFinalDot.test(address) ? address.toLowerCase().replace(/\.$/, "") : address]
}
