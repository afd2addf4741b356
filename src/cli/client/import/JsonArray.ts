/**
 * Splits a JSON array into its elements, so that one of any size is read in bounded memory. Further arrays may follow
 * it.
 */
import * as Result from "effect/Result"
import { codeOf, Scanner } from "../../../node/protocol/Scanner.ts"
import type { Value } from "../../../node/protocol/Value.ts"
import type { Client } from "../../../service/client/Client.ts"
import * as Input from "../Input.ts"

/** An entry of the input as JSON, or why it is refused. */
export interface Parsed {
  /** Where it is, for a message. */
  readonly place: string
  readonly value: Result.Result<Value, string>
  /** Whether the rest of the input is unreadable, as after a syntax error between the elements of an array. */
  readonly isFatal?: boolean
}

const comma = codeOf(",")
const lineFeed = codeOf("\n")
const openBracket = codeOf("[")
const closeBracket = codeOf("]")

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
  #isInArray = false
  /** Scans the elements, without the brackets of the array itself. */
  readonly #scanner = new Scanner()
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
      if (!this.#isInArray) {
        if (byte === openBracket) this.#isInArray = true
        else if (!blanks.has(byte)) items.push(this.#fail("there is text after the end of the array"))
        continue
      }
      const isInBrackets = this.#scanner.depth > 0
      if (!this.#scanner.scan(byte) || isInBrackets) continue
      if (byte === comma || byte === closeBracket) {
        if (this.#pending !== undefined) items.push(this.#finish(this.#pending, chunk.subarray(from, at)))
        else if (byte === comma || this.#isAfterComma) items.push(this.#fail("there is a comma too many"))
        this.#isAfterComma = byte === comma
        this.#isInArray = byte === comma
      } else if (this.#pending === undefined && !blanks.has(byte)) {
        this.#pending = { line: this.#line, chunks: [], bytes: 0 }
        from = at
      }
    }
    if (this.#pending !== undefined) this.#keep(this.#pending, chunk.subarray(from))
    return items
  }

  end(): ReadonlyArray<Parsed> {
    return !this.#isInArray || this.#hasFailed ? [] : [this.#fail("the array does not end, so it may be cut off")]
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
    const text = Input.decodeValue(Buffer.concat(pending.chunks))
    return { place, value: Result.flatMap(text, (json) => Input.parseText(json, this.#limit)) }
  }

  #fail(reason: string): Parsed {
    this.#hasFailed = true
    return { place: `line ${this.#pending?.line ?? this.#line}`, value: Result.fail(reason), isFatal: true }
  }
}
