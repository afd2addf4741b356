/**
 * Word wrapping for terminal output.
 */
import { printable } from "../../node/text/Untrusted.ts"

/** The maximum line length, so that a terminal does not wrap the output itself. */
export const terminalWidth = 80

/**
 * Where a line may be broken: not between a number and its unit, not before a separating `·`, and not in
 * `(--flag value)`.
 */
const betweenWords = / (?!(?:ms|s|[kMG]?B|%)(?:\W|$)|·|(?<=--[a-z-]+ )\w+(?:\)| --))/

/** Escapes the control characters of a text, line feeds included, so that it stays one line of plain text. */
export const line = (text: string): string => printable(text).replaceAll("\n", "\\n")

/** Wraps a text between words into lines of at most `width` characters. A longer word gets its own line. */
export const wrap = (text: string, width: number): ReadonlyArray<string> => {
  const lines: Array<string> = []
  for (const word of line(text).split(betweenWords)) {
    const last = lines.at(-1)
    if (last === undefined || last.length + 1 + word.length > width) lines.push(word)
    else lines[lines.length - 1] = `${last} ${word}`
  }
  return lines
}

/** Wraps a text after a heading, aligning the later lines with the first. */
export const entry = (heading: string, text: string): ReadonlyArray<string> =>
  wrap(text, terminalWidth - heading.length).map(
    (part, at) => (at === 0 ? line(heading) : " ".repeat(heading.length)) + part
  )

/** Wraps a text with a hanging indent. */
export const paragraph = (text: string, indent = ""): ReadonlyArray<string> =>
  wrap(text, terminalWidth - indent.length - 2).map((part, at) => indent + (at === 0 ? "" : "  ") + part)
