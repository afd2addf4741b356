/**
 * Splits a list of addresses, as blocklists are published, into lines, and makes entries of their addresses.
 */
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Result from "effect/Result"
import * as Stream from "effect/Stream"
import type { Value } from "../../../node/protocol/Value.ts"
import * as ListLines from "./ListLines.ts"
import type { Item, Splitter } from "./Splitter.ts"

/** What every address of a list becomes. */
export interface Template {
  readonly prefix: string
  readonly value: Value
}

const maxLineLength = 1024 * 1024

/** The rest of a longer line becomes a field that is no address. So the line is never taken for a complete list of addresses. */
const shorten = (line: string): string => (line.length > maxLineLength ? `${line.slice(0, maxLineLength)} …` : line)

const encodingOf = ([first, second]: Uint8Array): string => {
  if (first === 0xff || second === 0) return "utf-16le"
  return first === 0xfe || first === 0 ? "utf-16be" : "utf-8"
}

/** Mutable. A comment may be in any encoding, so bad bytes are replaced; no address has the replacement. */
class Lines {
  #decoder: InstanceType<typeof TextDecoder> | undefined
  /** The beginning of a line whose end has not come yet. */
  #rest = ""
  #isAfterCarriageReturn = false

  push(chunk: Uint8Array): ReadonlyArray<string> {
    this.#decoder ??= new TextDecoder(encodingOf(chunk))
    const decoded = this.#decoder.decode(chunk, { stream: true })
    const text = this.#isAfterCarriageReturn ? decoded.replace(/^\n/, "") : decoded
    if (decoded !== "") this.#isAfterCarriageReturn = decoded.endsWith("\r")
    const [first = "", ...others] = text.split(/\r\n?|\n/)
    const lines = [this.#rest.length > maxLineLength ? this.#rest : this.#rest + first, ...others]
    this.#rest = lines.pop() ?? ""
    return lines.map((line) => shorten(line).trim())
  }

  end(): string {
    return shorten(this.#rest + (this.#decoder?.decode() ?? "")).trim()
  }
}

/** Reads ahead to the first line that blocks a domain. Up to there, a hosts file looks like a list of addresses with remarks. */
export const isHostsFile = <E>(source: Stream.Stream<Uint8Array, E>): Effect.Effect<boolean, E> =>
  Effect.suspend(() => {
    const lines = new Lines()
    return source.pipe(
      Stream.filter((chunk) => lines.push(chunk).some(ListLines.blocksDomain)),
      Stream.runHead,
      Effect.map((found) => Option.isSome(found) || ListLines.blocksDomain(lines.end()))
    )
  })

/** Mutable. */
export class AddressList implements Splitter {
  readonly #template: Template
  readonly #isHosts: boolean
  readonly #lines = new Lines()
  #lineCount = 0
  #layout: ListLines.Layout = "unknown"
  /** It is held back until another row follows, or none. */
  #header: (ListLines.Header & { readonly place: string }) | undefined

  constructor(template: Template, isHosts: boolean) {
    this.#template = template
    this.#isHosts = isHosts
  }

  push(chunk: Uint8Array): ReadonlyArray<Item> {
    return this.#lines.push(chunk).flatMap((line) => this.#onLine(line))
  }

  end(): ReadonlyArray<Item> {
    const items = this.#onLine(this.#lines.end())
    return this.#header === undefined ? items : this.#itemsOf(this.#header.place, this.#header.ifAlone)
  }

  #onLine(line: string): ReadonlyArray<Item> {
    const place = `line ${++this.#lineCount}`
    const [layout, row] = ListLines.read(this.#layout, line, this.#isHosts)
    this.#layout = layout
    if (row === undefined) return []
    const header = this.#header
    this.#header = row._tag === "Header" ? { ...row, place } : undefined
    const items = row._tag === "Header" ? [] : this.#itemsOf(place, row)
    return header === undefined ? items : [...this.#itemsOf(header.place, header.ifFollowed), ...items]
  }

  #itemsOf(place: string, row: ListLines.Valid | ListLines.Invalid): ReadonlyArray<Item> {
    if (row._tag === "Invalid") return [{ place, value: Result.fail(row.reason), format: row.format }]
    const { prefix, value } = this.#template
    const entries = row.addresses.map((address) => ({ place, value: Result.succeed({ key: prefix + address, value }) }))
    return row.warning === undefined ? entries : [...entries, { place, warning: row.warning }]
  }
}
