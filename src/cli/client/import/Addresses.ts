/**
 * What a list may name: IP addresses, CIDR networks, ranges of addresses, domains and e-mail addresses.
 */
import { isIP, SocketAddress } from "node:net"

/** Networks and ranges are of the kind `ip`. */
export type Kind = "ip" | "domain" | "e-mail"

const widthBitsOf = (address: string): number => (isIP(address) === 4 ? 32 : 128)

/** Whether a text is an IP address or a CIDR network. */
export const isNetwork = (text: string): boolean => {
  const [, address = text, bits = "0"] = /^(.*)\/(0|[1-9]\d*)$/.exec(text) ?? []
  return isIP(address) !== 0 && Number(bits) <= widthBitsOf(address)
}

const toInteger = (address: string): bigint => {
  if (isIP(address) === 4) return BigInt(address.split(".").reduce((sum, byte) => 256 * sum + Number(byte), 0))
  // A URL has the canonical form, in which no IPv4 address is embedded.
  const canonical = new URL(`http://[${address}]`).hostname.slice(1, -1)
  const [head = "", tail = ""] = canonical.split("::").map((half) =>
    half
      .split(":")
      .map((group) => group.padStart(4, "0"))
      .join("")
  )
  return BigInt(`0x${head.padEnd(32 - tail.length, "0")}${tail}`)
}

const toAddress = (integer: bigint, widthBits: number): string => {
  if (widthBits === 32) return [24n, 16n, 8n, 0n].map((shift) => (integer >> shift) & 255n).join(".")
  const address = integer
    .toString(16)
    .padStart(32, "0")
    .replaceAll(/.{4}(?!$)/g, "$&:")
  return new SocketAddress({ address, family: "ipv6" }).address
}

/** The fewest CIDR networks that cover the range `FIRST-LAST`. There are none if the text is no range. A single address has no `/32`. */
export const networksIn = (range: string): ReadonlyArray<string> => {
  const [, first = "", last = ""] = /^([\da-f.:]+)-([\da-f.:]+)$/i.exec(range) ?? []
  if (isIP(first) === 0 || isIP(first) !== isIP(last)) return []
  const [widthBits, end] = [widthBitsOf(first), toInteger(last) + 1n]
  const networks: Array<string> = []
  for (let start = toInteger(first); start < end;) {
    let [size, prefixBits] = [1n, widthBits]
    while (start % (2n * size) === 0n && start + 2n * size <= end) [size, prefixBits] = [2n * size, prefixBits - 1]
    networks.push(toAddress(start, widthBits) + (size === 1n ? "" : `/${prefixBits}`))
    start += size
  }
  return networks
}

/** A domain, perhaps with a wildcard, or an e-mail address. */
const name = /^(?:[\w.+-]+@|\*?\.)?(?:[\p{L}\p{M}\p{N}_-]+\.)+\p{L}[\p{L}\p{M}\p{N}-]+\.?$/u

/** Undefined if the text is no address. */
export const kindOf = (text: string): Kind | undefined => {
  if (isNetwork(text) || networksIn(text).length > 0) return "ip"
  if (name.test(text)) return text.includes("@") ? "e-mail" : "domain"
  return undefined
}

/** Whether a text is an address of any kind. */
export const isAddress = (text: string): boolean => kindOf(text) !== undefined

/** What an address is stored as: a range as its networks, and any other as it is written. */
export const expand = (address: string): ReadonlyArray<string> => {
  const networks = networksIn(address)
  return networks.length === 0 ? [address] : networks
}
