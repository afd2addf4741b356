/**
 * Splits a history into the texts of its operations, as its chunks arrive.
 *
 * An operation is a JSON object or an EDN map. Operations follow one another, with or without a vector or list around
 * them, and line breaks mean nothing. The whole file is never held in memory, because it may exceed the maximum length
 * of a string. Each operation keeps its line number.
 */
import { maxBytes } from "../../node/protocol/Lines.ts"
import { codeOf, Scanner } from "../../node/protocol/Scanner.ts"
import { maxDepth } from "../../node/protocol/Value.ts"
import * as Words from "../../node/text/Words.ts"
import { excerpt, Invalid, type Location } from "./Invalid.ts"

/** The text of one operation. */
export interface Entry {
  readonly text: string
  readonly at: Location
}

/**
 * The syntax of EDN that the current character is part of. A `character` follows a backslash, as in `\{`. A `tag`
 * stands between operations, as `#jepsen.history.Op` does.
 */
type Mode = "code" | "character" | "comment" | "tag"

const lineFeed = codeOf("\n")
const carriageReturn = codeOf("\r")
const semicolon = codeOf(";")
const backslash = codeOf("\\")
const openParenthesis = codeOf("(")
const closeParenthesis = codeOf(")")
const hash = codeOf("#")

/** The nesting limit of an operation: the limit for values, plus a few levels for the operation's own structure. */
const maxNesting = maxDepth + 10

const closers: Readonly<Record<string, string>> = { "[": "]", "(": ")" }

/** Splits one history. It must not be used after an error. */
export class Splitter {
  #line = 1
  #previous = 0
  #mode: Mode = "code"
  /** Scans the operations, and nothing between them. */
  readonly #scanner = new Scanner()
  /** Where the current or latest operation began. */
  #at: Location = { line: 0, nth: 0 }
  /** The current operation's text in earlier chunks. */
  #begun = ""
  /** Whether `#_` discards the current or next operation. */
  #isDiscarded = false
  /** The open vector or list around the operations. */
  #outer: { readonly closer: string; readonly line: number } | undefined

  /** Makes an error that points to the current line. */
  invalidHere(reason: string): Invalid {
    return new Invalid({ reason, at: { line: this.#line, nth: 1 } })
  }

  /** The operations that a chunk completes, followed by an error if there is one. */
  push(chunk: string): ReadonlyArray<Entry | Invalid> {
    const entries: Array<Entry> = []
    let from = 0
    for (let index = 0; index < chunk.length; index++) {
      const code = chunk.charCodeAt(index)
      const isCode = this.#advance(code)
      this.#previous = code
      if (!isCode) continue
      if (this.#scanner.depth === 0) {
        const char = chunk.charAt(index)
        if (char === "{") {
          from = index
          this.#at = { line: this.#line, nth: this.#at.line === this.#line ? this.#at.nth + 1 : 1 }
          this.#scanner.open(code)
        } else if (!this.#acceptBetween(char)) {
          const [rest = ""] = chunk.slice(index).split(/[\r\n]/, 1)
          return [...entries, this.invalidHere(`expected an operation in braces, but found ${excerpt(rest)}`)]
        }
      } else if (this.#nest(code) === 0) {
        if (!this.#isDiscarded) entries.push({ text: this.#begun + chunk.slice(from, index + 1), at: this.#at })
        this.#begun = ""
        this.#isDiscarded = false
      } else if (this.#scanner.depth > maxNesting) {
        return [...entries, this.#invalidEntry(`nests deeper than ${Words.number(maxDepth)} levels`)]
      }
    }
    if (this.#scanner.depth > 0) this.#begun += chunk.slice(from)
    return this.#begun.length > maxBytes
      ? [...entries, this.#invalidEntry(`does not end within ${Words.size(maxBytes)}`)]
      : entries
  }

  /** To be called at the end of the file. Returns an error if an operation or the enclosing list is still open. */
  end(): Invalid | undefined {
    if (this.#scanner.depth > 0) return this.#invalidEntry("does not end")
    if (this.#outer === undefined) return undefined
    const { closer, line } = this.#outer
    return this.invalidHere(`the list that begins on line ${line} lacks its ${closer}; is the file cut off?`)
  }

  #invalidEntry(problem: string): Invalid {
    const reason = `the operation that begins here ${problem}; close its brackets and quotes, or remove it`
    return new Invalid({ reason, at: this.#at })
  }

  /** Tracks lines, characters, comments and tags. Returns whether the code is outside the last three. */
  #advance(code: number): boolean {
    const isLineEnd = code === lineFeed || code === carriageReturn
    if (isLineEnd && !(code === lineFeed && this.#previous === carriageReturn)) this.#line++
    switch (this.#mode) {
      case "code":
        return true
      case "character":
        this.#mode = "code"
        return false
      case "comment":
        if (isLineEnd) this.#mode = "code"
        return false
      case "tag": {
        const char = String.fromCharCode(code)
        if (char === "_" && this.#previous === hash) this.#isDiscarded = true
        if (!/[\w.$/:-]/.test(char)) this.#mode = "code"
        return this.#mode === "code"
      }
    }
  }

  /** Handles a character between operations. Returns whether it may stand there. */
  #acceptBetween(char: string): boolean {
    const closer = closers[char]
    if (char === "#") this.#mode = "tag"
    else if (char === ";") this.#mode = "comment"
    else if (closer !== undefined && this.#outer === undefined) this.#outer = { closer, line: this.#line }
    else if (char === this.#outer?.closer) this.#outer = undefined
    // `\s` includes the byte order marks of concatenated files.
    else return /[\s,]/.test(char)
    return true
  }

  /** Handles a character within an operation, and returns the depth after it. The parser checks that brackets match. */
  #nest(code: number): number {
    if (this.#scanner.scan(code)) {
      if (code === semicolon) this.#mode = "comment"
      else if (code === backslash) this.#mode = "character"
      else if (code === openParenthesis) this.#scanner.open(code)
      else if (code === closeParenthesis) this.#scanner.close()
    }
    return this.#scanner.depth
  }
}
