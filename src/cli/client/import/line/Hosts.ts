/**
 * The lines of a hosts file: an address, and the names that are sent to it.
 */
import { isIP } from "node:net"
import { kindOf } from "./Addresses.ts"
import type { Line } from "./Lines.ts"

/** Matches a sink: an address such as `0.0.0.0`, to which a hosts file maps the names that it blocks. */
export const sink = /^(?:0|0\.0\.0\.0|127\.0\.0\.1|(?:0?::|(?:0:){7})[01]?)$/

/** Whether the first word of a line is a sink. */
export const beginsWithSink = (text: string): boolean => /^[0:1]/.test(text) && sink.test(text.replace(/\s.*/s, ""))

/**
 * Matches `0.0.0.0` and `::`. Only these begin a hosts line with commas, because `127.0.0.1,a.example` may be an
 * address with a remark.
 */
const nullSink = /^[0.:]+$/

/** The names that every machine has for itself. */
export const ownName = /^(?:local|localhost[46]?(?:\.localdomain[46]?)?|broadcasthost|ipv?6-[a-z]+)$/i

/** The addresses of a hosts file's standard lines: loopback, broadcast, link-local and multicast. */
const ownAddress = /^(?:127\.|255\.255\.255\.255$|f[ef]..::)/i

/** Debian gives this address to the machine's host name. */
const hostNameAddress = "127.0.1.1"

/** Whether a name stands for another machine than this one. */
export const isForeign = (name: string): boolean => !ownName.test(name) && !sink.test(name)

/**
 * What a line would do in a hosts file: block a domain, name the machine itself, or map a name to a real address.
 * A `csvBlock` is a block with a comma or the like in the place of white space.
 */
export type Role = "block" | "csvBlock" | "own" | "mapping"

/** Undefined if the line gives no name to an address. */
export const roleOf = ({ fields, text }: Line): Role | undefined => {
  if (fields.length < 2) return undefined
  const [address = "", ...names] = fields
  if (isIP(address) === 0 && !sink.test(address)) return undefined
  const name = names.find(isForeign)
  const isCsv = /^[^\s,;|]+\s*[,;|]/.test(text)
  const isBlock = sink.test(address) && kindOf(name ?? "") === "domain"
  // `127.0.0.1,a.example` may be an address with a remark rather than a hosts line. That reading is ruled out if the
  // first field is `0`, which is no IP address, or if the second field is an IP address.
  const mayBeEntry = address !== "0" && isIP(names[0] ?? "") === 0
  if (isCsv && mayBeEntry) return isBlock && nullSink.test(address) ? "csvBlock" : undefined
  if (isBlock) return "block"
  if (address === hostNameAddress) return "own"
  if (name === undefined && (sink.test(address) || ownAddress.test(address))) return "own"
  // A host name has a letter, unlike a count or a date.
  return !isCsv && !sink.test(address) && /\p{L}/u.test(names[0] ?? "") ? "mapping" : undefined
}
