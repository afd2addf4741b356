/**
 * A reader for EDN as Clojure prints it, which returns the JSON equivalent: keywords, symbols and characters become
 * strings; lists and sets, arrays; and a tagged value, such as a record, the value itself. Values that EDN considers
 * equal give equal JSON: sets are sorted, ratios are reduced, and characters, instants and UUIDs have one spelling.
 *
 * The library `edn-data` cannot do this job: it rounds every 64-bit integer, since Clojure prints those without `N`; it
 * reads `1.0` as `1`; and it accepts mismatched brackets and a key without a value.
 */
import * as Arr from "effect/Array"
import * as BigInteger from "effect/BigInt"
import * as DateTime from "effect/DateTime"
import * as Option from "effect/Option"
import * as Order from "effect/Order"
import * as Predicate from "effect/Predicate"
import * as Result from "effect/Result"
import type * as Schema from "effect/Schema"
import * as Value from "../../node/protocol/Value.ts"
import { excerpt } from "./Invalid.ts"
import * as Numbers from "../history/Numbers.ts"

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

const escapes: Readonly<Record<string, string>> = { n: "\n", r: "\r", t: "\t", b: "\b", f: "\f", '"': '"', "\\": "\\" }

const fromHex = (digits: string): string => String.fromCharCode(Number.parseInt(digits, 16))

const unescape = (text: string, offset: number): string =>
  text.replaceAll(/\\(u[\dA-Fa-f]{4}|.)/gs, (written, escape: string) => {
    const meant = escape.length > 1 ? fromHex(escape.slice(1)) : escapes[escape]
    if (meant === undefined) throw new EdnError(`a string has the unknown escape ${excerpt(written)}`, offset)
    return meant
  })

const characterNames = new Map(
  Object.entries({ "\n": "newline", "\r": "return", "\t": "tab", " ": "space", "\b": "backspace", "\f": "formfeed" })
)

/** A character as Clojure prints it: `\u0061` is `\a`. */
const normalizeCharacter = (text: string): string => {
  const char = /^\\u[\dA-Fa-f]{4}$/.test(text) ? fromHex(text.slice(2)) : text.slice(1)
  return `\\${characterNames.get(char) ?? char}`
}

/**
 * The canonical spelling of an instant or a UUID. Clojure reads an instant without an offset as UTC, to the
 * millisecond.
 */
const normalizeTagged = (tag: string, text: string): string => {
  if (tag === "#uuid") return text.toLowerCase()
  if (tag !== "#inst") return text
  const instant = DateTime.make(/T[\d:.]+$/.test(text) ? `${text}Z` : text)
  return Option.match(instant, { onNone: () => text, onSome: DateTime.formatIso })
}

const constants = new Map<string, Schema.Json>([
  ["nil", null],
  ["true", true],
  ["false", false]
])

const shortInteger = /^(?:0|-?[1-9]\d{0,14})$/
const decimal = /^[-+]?\d+(?:\.\d*)?(?:[eE][-+]?\d+)?[NM]?$/

/** Integers with leading zeros. EDN forbids them, and Clojure reads them as octal. */
const paddedInteger = /^[-+]?0\d+N?$/

/** Hexadecimal integers, such as the addresses in `#object[…]`. */
const hexadecimal = /^(?:\+|(-))?(0x[\dA-Fa-f]+)$/
const ratio = /^([-+]?\d{1,1000})\/(0*[1-9]\d{0,1000})$/

/** A ratio in its lowest terms, as text; or the integer that it equals. */
const reduce = (numerator: bigint, denominator: bigint): Schema.Json => {
  const divisor = BigInteger.abs(BigInteger.gcd(numerator, denominator))
  const top = String(numerator / divisor)
  return divisor === denominator ? Numbers.byValue(top) : `${top}/${denominator / divisor}`
}

/** Converts the key of an EDN map, which may be any value, to the name of a JSON property. */
export const keyName = (key: unknown): string =>
  Predicate.isString(key) ? Numbers.digitsOf(key) : Numbers.unseal(JSON.stringify(key))

/** Sorts a set: numbers first, in ascending order, and then all other values by their canonical text. */
const sortSet = (elements: ReadonlyArray<Schema.Json>, offset: number): Schema.JsonArray => {
  const numbers = elements.filter(Predicate.isNumber)
  const others = elements.filter((element) => !Predicate.isNumber(element))
  const keys = others.map(Value.key)
  if (new Set(numbers).size + new Set(keys).size < elements.length) {
    throw new EdnError("a set has two elements that are the same as JSON", offset)
  }
  return [...Float64Array.from(numbers).toSorted(), ...Arr.sortWith(others, Value.key, Order.String)]
}

/**
 * Called for each EDN value inside an operation's `:value` that is converted to a JSON string. It gets the EDN type,
 * such as "keyword", and the string. It returns an error message to reject the value, or else undefined.
 */
export type CheckText = (kind: string, text: string) => string | undefined

class Reader {
  readonly #text: string
  readonly #checkText: CheckText | undefined
  #offset = 0
  /** How many maps are open. */
  #mapDepth = 0
  /** Whether the reader is inside an operation's `:value`, and not in a map's key. Only there is `checkText` called. */
  #isData = false

  constructor(text: string, checkText: CheckText | undefined) {
    this.#text = text
    this.#checkText = checkText
  }

  /** Reads the next value. `tag` is the EDN tag that precedes the value, if any. */
  value(tag = ""): Schema.Json {
    switch (this.#peek()) {
      case "[":
        return this.#sequence("]")
      case "(":
        return this.#sequence(")")
      case "{":
        return this.#map(tag.startsWith("#:") ? `${tag.slice(2)}/` : "")
      case '"':
        return this.#asText(
          tag || "string",
          normalizeTagged(tag, unescape(this.#take(quoted).slice(1, -1), this.#offset))
        )
      case "\\":
        return this.#asText("character", normalizeCharacter(this.#take(character)))
      case ":":
        return this.#asText("keyword", this.#take(token).slice(1))
      case "#": {
        const next = this.#take(token)
        if (next === "#" && this.#text[this.#offset] === "{") return sortSet(this.#sequence("}"), this.#offset)
        // ##Inf, ##NaN and vars stand alone. Any other tag is followed by its value.
        return next.startsWith("##") || next.startsWith("#'") ? this.#asText("symbol", next) : this.value(next)
      }
      default:
        return this.#atom()
    }
  }

  #asText(kind: string, text: string): string {
    const objection = this.#isData ? this.#checkText?.(kind, text) : undefined
    if (objection !== undefined) throw new EdnError(objection, this.#offset)
    return text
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

  #sequence(close: string): Array<Schema.Json> {
    const values: Array<Schema.Json> = []
    this.#offset++
    while (this.#peek() !== close) values.push(this.value())
    this.#offset++
    return values
  }

  /** Reads a map. `namespace` is prepended to its keyword keys, so that `#:net{:sent 1}` has the key `net/sent`. */
  #map(namespace: string): Schema.JsonObject {
    const map: Record<string, Schema.Json> = {}
    const isData = this.#isData
    this.#offset++
    this.#mapDepth++
    while (this.#peek() !== "}") {
      this.#isData = false
      const key = this.#key(namespace)
      if (this.#peek() === "}") throw new EdnError(`a map has a key without a value, at ${excerpt(key)}`, this.#offset)
      if (Object.hasOwn(map, key)) throw new EdnError(`a map has the key ${excerpt(key)} twice`, this.#offset)
      this.#isData = isData || (this.#mapDepth === 1 && key === "value")
      const value = this.value()
      // Assigning to this key would set the prototype.
      if (key === "__proto__") Reflect.defineProperty(map, key, { value, enumerable: true })
      else map[key] = value
    }
    this.#offset++
    this.#mapDepth--
    this.#isData = isData
    return map
  }

  #key(namespace: string): string {
    const isKeyword = this.#text[this.#offset] === ":"
    const key = this.value()
    if (!Predicate.isString(key)) return Numbers.unseal(Value.key(key))
    return isKeyword && !key.includes("/") ? namespace + key : keyName(key)
  }

  /** Reads a number, a constant or a symbol. */
  #atom(): Schema.Json {
    const text = this.#take(token)
    if (shortInteger.test(text)) return Number(text)
    if (!/^[-+]?\d/.test(text)) {
      const constant = constants.get(text)
      return constant === undefined ? this.#asText("symbol", text) : constant
    }
    if (paddedInteger.test(text)) throw new EdnError(`${excerpt(text)} may be octal; leave out its zeros`, this.#offset)
    if (decimal.test(text)) {
      const number = (text.endsWith("M") ? Numbers.byValue : Numbers.asClojure)(text.replace(/[NM]$/, ""))
      // EDN has no integer −0.
      return number === 0 ? 0 : number
    }
    const [, sign = "", hex] = hexadecimal.exec(text) ?? []
    if (hex !== undefined) return Numbers.byValue(sign + BigInt(hex))
    const [, numerator, denominator = ""] = ratio.exec(text) ?? []
    if (numerator === undefined) throw new EdnError(`${excerpt(text)} is not a number`, this.#offset)
    const reduced = reduce(BigInt(numerator), BigInt(denominator))
    return Predicate.isString(reduced) && reduced.includes("/") ? this.#asText("ratio", reduced) : reduced
  }
}

/**
 * The keywords that name micro-operations. Their position sets them apart from keys and values, so `:r` cannot be
 * confused with a string `"r"`.
 */
const microOperations = new Set(["r", "w", "append", "send", "poll"])

/**
 * Makes a check for one history. It rejects different EDN values that become the same JSON string, such as `:a` and
 * `"a"`.
 */
export const makeTextCheck = (): CheckText => {
  const kinds = new Map<string, string>()
  return (kind, text) => {
    if (kind === "keyword" && microOperations.has(text)) return undefined
    const first = kinds.getOrInsert(text, kind)
    return first === kind
      ? undefined
      : `${excerpt(text)} is a ${kind} here and a ${first} earlier, which judge cannot tell apart; rename one`
  }
}

/** Parses the first value of a text, and ignores the rest. It recurses, so the caller must bound the nesting depth. */
export const parse = (text: string, checkText?: CheckText): Result.Result<unknown, EdnError> =>
  Result.try({
    try: () => new Reader(text, checkText).value(),
    catch: (error) => (error instanceof EdnError ? error : new EdnError(String(error), 0))
  })
