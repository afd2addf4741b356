/**
 * A reader for EDN as Clojure prints it, which returns the JSON equivalent: keywords, symbols and characters become
 * strings; lists and sets, arrays; and a tagged value, such as a record, the value itself.
 *
 * The library `edn-data` cannot do this job: it rounds every 64-bit integer, since Clojure prints those without `N`; it
 * reads `1.0` as `1`; and it accepts mismatched brackets and a key without a value.
 */
import * as Predicate from "effect/Predicate"
import * as Result from "effect/Result"
import { excerpt } from "./Invalid.ts"
import * as Numbers from "./Numbers.ts"

/** What is wrong with a text, and at which character. */
export class EdnError {
  readonly reason: string
  readonly offset: number
  constructor(reason: string, offset: number) {
    this.reason = reason
    this.offset = offset
  }
}

const blanks = /[\s,]*(?:;.*[\s,]*)*/y
const token = /[^\s,;"()[\]{}]+/y
const quoted = /"[^"\\]*(?:\\.[^"\\]*)*"/sy
const character = /\\.[^\s,;"\\()[\]{}]*/sy

const escapes: Readonly<Record<string, string>> = { n: "\n", r: "\r", t: "\t", b: "\b", f: "\f" }

const unescape = (text: string): string =>
  text.replaceAll(/\\(u[\dA-Fa-f]{4}|.)/gs, (_, escape: string) =>
    escape.length > 1 ? String.fromCharCode(Number.parseInt(escape.slice(1), 16)) : (escapes[escape] ?? escape)
  )

const constants = new Map<string, unknown>([
  ["nil", null],
  ["true", true],
  ["false", false]
])

const shortInteger = /^-?\d{1,15}$/
const decimal = /^[-+]?\d+(?:\.\d*)?(?:[eE][-+]?\d+)?[NM]?$/

/** Ratios, and the addresses in `#object[…]`. They are kept as text. */
const otherNumber = /^[-+]?(?:\d+\/\d+|0x[\dA-Fa-f]+)$/

/** The name under which a JSON object holds the entry with this key. */
export const keyName = (key: unknown): string =>
  Predicate.isString(key) ? Numbers.digitsOf(key) : Numbers.unseal(JSON.stringify(key))

class Reader {
  readonly #text: string
  #offset = 0

  constructor(text: string) {
    this.#text = text
  }

  /** Reads the next value. */
  value(): unknown {
    for (;;) {
      const first = this.#peek()
      switch (first) {
        case "[":
          return this.#sequence("]")
        case "(":
          return this.#sequence(")")
        case "{":
          return this.#map()
        case '"':
          return unescape(this.#take(quoted).slice(1, -1))
        case "\\":
          return this.#take(character)
        case ":":
          return this.#take(token).slice(1)
        case "#": {
          const tag = this.#take(token)
          if (tag === "#" && this.#text[this.#offset] === "{") return this.#sequence("}")
          // ##Inf, ##NaN and vars stand alone. Any other tag is followed by its value.
          if (tag.startsWith("##") || tag.startsWith("#'")) return tag
          continue
        }
        default:
          return this.#atom()
      }
    }
  }

  /** Skips blanks, comments and discarded values, and returns the next character. */
  #peek(): string | undefined {
    let discards = 0
    for (;;) {
      blanks.lastIndex = this.#offset
      blanks.test(this.#text)
      this.#offset = blanks.lastIndex
      if (this.#text.startsWith("#_", this.#offset)) {
        this.#offset += 2
        discards++
      } else if (discards-- > 0) this.value()
      else return this.#text[this.#offset]
    }
  }

  #take(pattern: RegExp): string {
    const from = this.#offset
    pattern.lastIndex = from
    if (!pattern.test(this.#text)) throw new EdnError(`unexpected ${excerpt(this.#text.slice(from))}`, from)
    this.#offset = pattern.lastIndex
    return this.#text.slice(from, this.#offset)
  }

  #sequence(close: string): Array<unknown> {
    const values: Array<unknown> = []
    this.#offset++
    while (this.#peek() !== close) values.push(this.value())
    this.#offset++
    return values
  }

  #map(): object {
    const map: Record<string, unknown> = {}
    this.#offset++
    while (this.#peek() !== "}") {
      const key = keyName(this.value())
      if (this.#peek() === "}") throw new EdnError(`a map has a key without a value, at ${excerpt(key)}`, this.#offset)
      const value = this.value()
      // Assigning to this key would set the prototype.
      if (key === "__proto__") Reflect.defineProperty(map, key, { value, enumerable: true })
      else map[key] = value
    }
    this.#offset++
    return map
  }

  /** Reads a number, a constant or a symbol. */
  #atom(): unknown {
    const text = this.#take(token)
    if (shortInteger.test(text)) return Number(text)
    if (!/^[-+]?\d/.test(text)) return constants.has(text) ? constants.get(text) : text
    if (decimal.test(text)) {
      return (text.endsWith("M") ? Numbers.byValue : Numbers.asClojure)(text.replace(/[NM]$/, ""))
    }
    if (otherNumber.test(text)) return text
    throw new EdnError(`${excerpt(text)} is not a number`, this.#offset)
  }
}

/** Parses the first value of a text, and ignores the rest. It recurses, so the caller must bound the nesting depth. */
export const parse = (text: string): Result.Result<unknown, EdnError> =>
  Result.try({
    try: () => new Reader(text).value(),
    catch: (error) => (error instanceof EdnError ? error : new EdnError(String(error), 0))
  })
