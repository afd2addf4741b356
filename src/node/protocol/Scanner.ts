/**
 * Tracks the strings and brackets of JSON that arrives in chunks, so that a reader can find where a value ends without
 * parsing it. The scanner checks nothing: the reader parses each value, and decides how to go on after an error.
 */
import { maxDepth } from "./Depth.ts"

/** The code of an ASCII character, which is the same as a byte of UTF-8 and as a unit of a string. */
export const codeOf = (character: string): number => character.charCodeAt(0)

const quote = codeOf('"')
const backslash = codeOf("\\")
const openBracket = codeOf("[")
const closeBracket = codeOf("]")
const openBrace = codeOf("{")
const closeBrace = codeOf("}")

/** Scans bytes, or the units of a string, one at a time. Mutable. */
export class Scanner {
  /** The open brackets, the outermost first. To bound memory, those beyond the nesting limit are only counted. */
  readonly #brackets: Array<number> = []
  #depth = 0
  #isInString = false
  #isEscaped = false

  /** How many brackets are open. */
  get depth(): number {
    return this.#depth
  }

  /** Whether the innermost open bracket is a brace. */
  get isInObject(): boolean {
    return this.#brackets[this.#depth - 1] === openBrace
  }

  /** Scans the next code. Returns whether it is outside a string. The opening quote of a string is outside. */
  scan(code: number): boolean {
    if (this.#isInString) {
      this.#isInString = this.#isEscaped || code !== quote
      this.#isEscaped = !this.#isEscaped && code === backslash
      return false
    }
    if (code === quote) this.#isInString = true
    else if (code === openBracket || code === openBrace) this.open(code)
    else if (code === closeBracket || code === closeBrace) this.close()
    return true
  }

  /** Opens a bracket. A reader calls this itself for a bracket that JSON lacks, such as the parenthesis of EDN. */
  open(code: number): void {
    if (this.#depth < maxDepth) this.#brackets[this.#depth] = code
    this.#depth++
  }

  /** Closes the innermost bracket, if one is open. */
  close(): void {
    if (this.#depth > 0) this.#depth--
  }

  /** Ends a string that lacks its closing quote. */
  endString(): void {
    this.#isInString = false
    this.#isEscaped = false
  }
}
