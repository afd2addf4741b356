/**
 * Reads a list of addresses, as blocklists are published: one a line, with comments, and perhaps further columns or a header.
 *
 * What is no address is refused. Otherwise an error page that was saved in the place of a list would become keys.
 */
import { isIP } from "node:net"
import * as Result from "effect/Result"
import type { Value } from "../../../node/protocol/Value.ts"
import * as Output from "../Output.ts"
import type { Item, Splitter } from "./Splitter.ts"

/** What every address of a list becomes. */
export interface Template {
  readonly prefix: string
  readonly value: Value
}

/** The rest of a longer line is a comment or a later column. */
const maxLineLength = 4096

const isNetwork = (text: string): boolean => {
  const [, address = text, bits = "0"] = /^(.*)\/(0|[1-9]\d*)$/.exec(text) ?? []
  return isIP(address) !== 0 && Number(bits) <= (isIP(address) === 4 ? 32 : 128)
}

/** A domain, perhaps with a wildcard, or an e-mail address. */
const name = /^(?:[\w.+-]+@|\*?\.)?(?:[\p{L}\p{M}\p{N}_-]+\.)+\p{L}[\p{L}\p{M}\p{N}-]+\.?$/u

const isAddress = (text: string): boolean => isNetwork(text) || name.test(text)

/** The name of a column. A mistyped address has a dot or a colon. */
const heading = /^\p{L}[\p{L}\p{N}_-]*$/u

/** The first two columns of a line, without their quotes. They are empty for a blank line, a comment, or Excel's `sep=;`. */
const columnsOf = (line: string): ReadonlyArray<string> =>
  line
    .replace(/^[\s"']*(?:[;!]|\/\/|sep=).*|(?:#|\s;|\s\/\/).*/s, "")
    .split(/[\s,;|]+/)
    .map((column) => column.replaceAll(/^["']|["']$/g, ""))
    .filter((column, index) => index === 0 || (column !== "" && column !== "-"))
    .slice(0, 2)

const flawOf = (first: string, second = ""): string | undefined => {
  if (!isAddress(first)) return `${Output.json(first.slice(0, 60))} is no IP address, CIDR network or domain`
  if (isNetwork(second)) return "has two addresses; write each on a line of its own, and a range as a CIDR network"
  return /^(0\.0\.0\.0|127\.0\.0\.1|::1?)$/.test(first) && name.test(second)
    ? "is a line of a hosts file, whose second column counts; awk '!/^#/ { print $2 }' takes that out"
    : undefined
}

const encodingOf = ([first, second]: Uint8Array): string => {
  if (first === 0xff || second === 0) return "utf-16le"
  return first === 0xfe || first === 0 ? "utf-16be" : "utf-8"
}

/** Mutable. A comment may be in any encoding, so bad bytes are replaced; no address has the replacement. */
export class AddressList implements Splitter {
  readonly #template: Template
  #decoder: InstanceType<typeof TextDecoder> | undefined
  /** The beginning of a line whose end has not come yet. */
  #rest = ""
  #isAfterCarriageReturn = false
  #lineCount = 0
  #hasRows = false
  /** The first row, if it looks like a header. It is one only if others follow it. */
  #header: Item | undefined

  constructor(template: Template) {
    this.#template = template
  }

  push(chunk: Uint8Array): ReadonlyArray<Item> {
    this.#decoder ??= new TextDecoder(encodingOf(chunk))
    const decoded = this.#decoder.decode(chunk, { stream: true })
    const text = this.#isAfterCarriageReturn ? decoded.replace(/^\n/, "") : decoded
    if (decoded !== "") this.#isAfterCarriageReturn = decoded.endsWith("\r")
    const lines = (this.#rest + text).split(/\r\n?|\n/).map((line) => line.slice(0, maxLineLength))
    this.#rest = lines.pop() ?? ""
    return lines.flatMap((line) => this.#onLine(line))
  }

  end(): ReadonlyArray<Item> {
    const items = this.#onLine(this.#rest + (this.#decoder?.decode() ?? ""))
    return this.#header === undefined ? items : [this.#header]
  }

  #onLine(line: string): ReadonlyArray<Item> {
    const place = `line ${++this.#lineCount}`
    const [first = "", second] = columnsOf(line.trim())
    if (first === "" && second === undefined) return []
    const { prefix, value } = this.#template
    const flaw = flawOf(first, second)
    const item = {
      place,
      value: flaw === undefined ? Result.succeed({ key: prefix + first, value }) : Result.fail(flaw)
    }
    this.#header = !this.#hasRows && heading.test(first) && !isAddress(second ?? "") ? item : undefined
    this.#hasRows = true
    return this.#header === undefined ? [item] : []
  }
}
