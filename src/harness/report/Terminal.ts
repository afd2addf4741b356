/**
 * Texts as lines that fit into a terminal.
 */

/** How many columns a line may have, so that a terminal does not break it. */
export const terminalWidth = 80

/** Where a line may be broken: not between a number and its unit, and not before a separating `·`. */
const betweenWords = / (?!(?:ms|s|[kMG]?B|%)(?:\W|$)|·)/

/** A text as lines of at most so many characters, broken between words. A longer word has a line of its own. */
export const wrap = (text: string, width: number): ReadonlyArray<string> => {
  const lines: Array<string> = []
  for (const word of text.split(betweenWords)) {
    const last = lines.at(-1)
    if (last === undefined || last.length + 1 + word.length > width) lines.push(word)
    else lines[lines.length - 1] = `${last} ${word}`
  }
  return lines
}

/** A text after a label, as lines that fit into a terminal. */
export const entry = (heading: string, text: string): ReadonlyArray<string> =>
  wrap(text, terminalWidth - heading.length).map((line, at) => (at === 0 ? heading : " ".repeat(heading.length)) + line)

/** A sentence as lines that fit into a terminal, the second and later ones further to the right. */
export const paragraph = (text: string, indent = ""): ReadonlyArray<string> =>
  wrap(text, terminalWidth - indent.length - 2).map((line, at) => indent + (at === 0 ? "" : "  ") + line)
