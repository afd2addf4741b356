/**
 * Splits a JSON array into its elements, so that one of any size is read in bounded memory. Further arrays may follow
 * it.
 */
import { isUtf8 } from "node:buffer"
import * as Result from "effect/Result"
import type { Value } from "../../../node/protocol/Value.ts"
import type { Client } from "../../../service/client/Client.ts"
import * as Input from "../Input.ts"

/** An entry of the input as JSON, or why it is refused. */
export interface Parsed {
  /** Where it is, for a message. */
  readonly place: string
  readonly value: Result.Result<Value, string>
}

const byteOf = (character: string): number => character.charCodeAt(0)

const [quote, backslash, comma, lineFeed] = [byteOf('"'), byteOf("\\"), byteOf(","), byteOf("\n")]
const [openBracket, closeBracket, openBrace, closeBrace] = [byteOf("["), byteOf("]"), byteOf("{"), byteOf("}")]

/** White space, and the bytes of a byte order mark. */
const blanks = new Set(Buffer.from(" \t\r\n\uFEFF"))

/** Whether an input that begins with this chunk is an array; undefined if the chunk is blank. */
export const begins = (chunk: Uint8Array): boolean | undefined => {
  const first = chunk.find((byte) => !blanks.has(byte))
  return first === undefined ? undefined : first === openBracket
}

/** An element whose end has not come yet. */
interface Pending {
  readonly line: number
  /** Past the limit, bytes are counted but not kept. */
  readonly chunks: Array<Uint8Array>
  bytes: number
}

/** An incremental parser: `push` returns the elements that a chunk completes. Mutable. */
export class JsonArray {
  readonly #limit: Client["limit"]
  #line = 1
  #count = 0
  /** How many brackets and braces are open, those of the array included. */
  #depth = 0
  #isInString = false
  #isEscaped = false
  #isAfterComma = false
  /** Set by a syntax error between elements. Parsing then stops, because the start of the next element is unknown. */
  #hasFailed = false
  #pending: Pending | undefined

  constructor(limit: Client["limit"]) {
    this.#limit = limit
  }

  push(chunk: Uint8Array): ReadonlyArray<Parsed> {
    const items: Array<Parsed> = []
    let from = 0
    for (let at = 0; at < chunk.length && !this.#hasFailed; at++) {
      const byte = chunk[at] ?? 0
      if (byte === lineFeed) this.#line++
      if (this.#isInString) {
        this.#isInString = this.#isEscaped || byte !== quote
        this.#isEscaped = !this.#isEscaped && byte === backslash
      } else if (this.#depth === 0) {
        if (byte === openBracket) this.#depth = 1
        else if (!blanks.has(byte)) items.push(this.#fail("there is text after the end of the array"))
      } else if (this.#depth === 1 && (byte === comma || byte === closeBracket)) {
        if (this.#pending !== undefined) items.push(this.#finish(this.#pending, chunk.subarray(from, at)))
        else if (byte === comma || this.#isAfterComma) items.push(this.#fail("there is a comma too many"))
        this.#isAfterComma = byte === comma
        if (byte === closeBracket) this.#depth = 0
      } else if (!blanks.has(byte)) {
        if (this.#pending === undefined) [this.#pending, from] = [{ line: this.#line, chunks: [], bytes: 0 }, at]
        this.#isInString = byte === quote
        if (byte === openBracket || byte === openBrace) this.#depth++
        else if (this.#depth > 1 && (byte === closeBracket || byte === closeBrace)) this.#depth--
      }
    }
    if (this.#pending !== undefined) this.#keep(this.#pending, chunk.subarray(from))
    return items
  }

  end(): ReadonlyArray<Parsed> {
    return this.#depth === 0 || this.#hasFailed ? [] : [this.#fail("the array does not end, so it may be cut off")]
  }

  #keep(pending: Pending, bytes: Uint8Array): void {
    pending.bytes += bytes.length
    if (pending.bytes <= Input.maxTextLength(this.#limit)) pending.chunks.push(bytes)
  }

  #finish(pending: Pending, rest: Uint8Array): Parsed {
    this.#keep(pending, rest)
    this.#pending = undefined
    const place = `entry ${++this.#count}, line ${pending.line}`
    if (pending.bytes > Input.maxTextLength(this.#limit))
      return { place, value: Result.fail(Input.tooLarge(this.#limit)) }
    const bytes = Buffer.concat(pending.chunks)
    return { place, value: isUtf8(bytes) ? Input.parseText(bytes.toString(), this.#limit) : Result.fail("not UTF-8") }
  }

  #fail(reason: string): Parsed {
    this.#hasFailed = true
    return { place: `line ${this.#pending?.line ?? this.#line}`, value: Result.fail(reason) }
  }
}
