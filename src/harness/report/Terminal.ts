/**
 * Word wrapping for terminal output.
 */

/** The maximum line length, so that a terminal does not wrap the output itself. */
export const terminalWidth = 80

/** Where a line may be broken: not between a number and its unit, and not before a separating `·`. */
const betweenWords = / (?!(?:ms|s|[kMG]?B|%)(?:\W|$)|·)/

/** Wraps a text between words into lines of at most `width` characters. A longer word gets its own line. */
export const wrap = (text: string, width: number): ReadonlyArray<string> => {
  const lines: Array<string> = []
  for (const word of text.split(betweenWords)) {
    const last = lines.at(-1)
    if (last === undefined || last.length + 1 + word.length > width) lines.push(word)
    else lines[lines.length - 1] = `${last} ${word}`
  }
  return lines
}

/** Wraps a text after a heading, aligning the later lines with the first. */
export const entry = (heading: string, text: string): ReadonlyArray<string> =>
  wrap(text, terminalWidth - heading.length).map((line, at) => (at === 0 ? heading : " ".repeat(heading.length)) + line)

/** Wraps a text with a hanging indent. */
export const paragraph = (text: string, indent = ""): ReadonlyArray<string> =>
  wrap(text, terminalWidth - indent.length - 2).map((line, at) => indent + (at === 0 ? "" : "  ") + line)
