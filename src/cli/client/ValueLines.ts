/**
 * Reads a sequence of JSON values: one a line, or indented over several lines as jq prints them.
 *
 * A bad line spoils only its own value. But a line that could be a part of the value before it is never taken as a
 * value of its own, because nothing that is added to the set can be removed again.
 */
import * as Result from "effect/Result"
import * as Stream from "effect/Stream"
import * as Lines from "../../node/protocol/Lines.ts"
import { Scanner } from "../../node/protocol/Scanner.ts"
import type { Value } from "../../node/protocol/Value.ts"
import type { Client } from "../../service/client/Client.ts"
import * as Input from "./Input.ts"

/** A value of the input, or why it is refused. */
export interface Item {
  /** Its first and its last line. They count from 1, blank lines included. */
  readonly first: number
  readonly last: number
  readonly value: Result.Result<Value, string>
}

/** Where an item is, for a message. */
export const placeOf = ({ first, last }: Item): string =>
  first === last ? `line ${first}` : `lines ${first} to ${last}`

/** The lines of a value whose end has not come yet. */
interface Pending {
  readonly first: number
  last: number
  readonly lines: Array<string>
  length: number
  readonly scanner: Scanner
  /** The last character so far. */
  end: string
  flaw: string | undefined
}

/** No string of JSON spans lines, so a missing quote does not hide the brackets of later lines. */
const scanLine = (scanner: Scanner, line: string): void => {
  for (let index = 0; index < line.length; index++) scanner.scan(line.charCodeAt(index))
  scanner.endString()
}

const indentOf = (text: string): number => text.length - text.trimStart().length

const expectsValue = ({ end }: Pending): boolean => end === "[" || end === "," || end === ":"

/** Whether a value is pretty-printed, as by jq: its first line has only an opening bracket. */
const isPrettyPrinted = ({ lines: [first = ""] }: Pending): boolean => /^\s*[[{]\s*$/.test(first)

const expectsKey = ({ end, scanner }: Pending): boolean => end === "{" || (end === "," && scanner.isInObject)

/** Whether a line is a value of its own, which shows that the pending one was cut off. */
const standsAlone = (pending: Pending, line: string): boolean =>
  (expectsKey(pending) ? !line.startsWith('"') : !expectsValue(pending)) &&
  !isPrettyPrinted(pending) &&
  !/^\s/.test(line) &&
  Result.isSuccess(Result.try(() => JSON.parse(line)))

/** Groups lines into values. Mutable. */
export class Reader {
  readonly #limit: Client["limit"]
  #rest = Lines.start
  #lineCount = 0
  #pending: Pending | undefined
  /** The least indentation of the values that were refused since the last good one. */
  #refusedIndent = Infinity

  constructor(limit: Client["limit"]) {
    this.#limit = limit
  }

  /** The values that a chunk completes. */
  push(chunk: Uint8Array): ReadonlyArray<Item> {
    const [rest, lines] = Lines.push(this.#rest, chunk)
    this.#rest = rest
    return lines.flatMap((line) => this.#onLine(line))
  }

  /** The values that the end of the input completes. */
  end(): ReadonlyArray<Item> {
    return [...Lines.end(this.#rest).flatMap((line) => this.#onLine(line)), ...this.#finish()]
  }

  #onLine(line: Lines.Line): ReadonlyArray<Item> {
    const number = ++this.#lineCount
    if (typeof line === "string" && line.trim() === "") return []
    const isCutOff = this.#pending !== undefined && typeof line === "string" && standsAlone(this.#pending, line)
    const before = isCutOff ? this.#finish() : []
    // An invalid value may have unbalanced brackets, so use the indentation to tell whether this line belongs to it.
    const mayBeFragment = typeof line === "string" && indentOf(line) > this.#refusedIndent
    const pending = (this.#pending ??= {
      first: number,
      last: number,
      lines: [],
      length: 0,
      scanner: new Scanner(),
      end: "",
      flaw: mayBeFragment ? "is indented, so it may be a part of the invalid value above" : undefined
    })
    pending.last = number
    if (typeof line !== "string") {
      // The line is unreadable, so its last character is unknown. Within brackets, assume a comma. Otherwise,
      // `standsAlone` decides whether the next line begins a new value.
      pending.flaw ??= line.reason
      pending.end = pending.scanner.depth > 0 ? "," : ""
      return before
    }
    pending.length += line.length
    if (pending.length > Input.maxTextLength(this.#limit)) pending.flaw ??= Input.tooLarge(this.#limit)
    else pending.lines.push(line)
    scanLine(pending.scanner, line)
    pending.end = line.trimEnd().slice(-1)
    return pending.scanner.depth > 0 || expectsValue(pending) ? before : [...before, ...this.#finish()]
  }

  #finish(): ReadonlyArray<Item> {
    if (this.#pending === undefined) return []
    const { first, flaw, last, lines } = this.#pending
    this.#pending = undefined
    const text = lines.join("\n")
    const value = flaw === undefined ? Input.parseText(text, this.#limit) : Result.fail(flaw)
    this.#refusedIndent = Result.isFailure(value) ? Math.min(this.#refusedIndent, indentOf(text)) : Infinity
    return [{ first, last, value }]
  }
}

/** The values that each chunk of bytes completes. */
export const split = <E, R>(
  bytes: Stream.Stream<Uint8Array, E, R>,
  limit: Client["limit"]
): Stream.Stream<ReadonlyArray<Item>, E, R> =>
  Stream.suspend(() => {
    const reader = new Reader(limit)
    // Only a clean end completes the last line: after a read error, it may be cut short.
    return Stream.concat(
      Stream.map(bytes, (chunk) => reader.push(chunk)),
      Stream.sync(() => reader.end())
    )
  })
