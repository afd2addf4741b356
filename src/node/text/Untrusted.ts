/**
 * Makes text from outside safe to show: a node or a peer may send anything, at any length.
 */

/** Control characters other than tab and line feed, and the characters that reorder or break a line. */
// oxlint-disable-next-line no-control-regex -- these are what it has to find
const invisible = /[\0-\x08\x0b-\x1f\x7f-\x9f\u2028\u2029\u202a-\u202e\u2066-\u2069]/g

/**
 * Replaces control characters with their JSON escapes, so that a terminal or browser shows them instead of interpreting
 * them.
 */
export const printable = (text: string): string =>
  text.replaceAll(invisible, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`)

/**
 * Consecutive stack frames: the indented `at …` lines of Java, JavaScript and .NET, and Java's `... 3 more`. A frame
 * has a parenthesis or a line number, unlike "at least one peer". The bound prevents a stack overflow in the regex.
 */
const stackFrames = /(?:\r?\n[ \t]+(?:at (?=.*(?:\(|:\d)).*|\.\.\. \d+ more)){1,10000}/g

/** Replaces the stack frames in a text with an ellipsis. */
const dropFrames = (text: string): string => text.replaceAll(stackFrames, "…")

/** Cuts the middle out of a text of more than `maxChars` characters. `headShare` of what remains is its beginning. */
export const cutMiddle = (text: string, maxChars: number, headShare = 0.5): string => {
  if (text.length <= maxChars) return text
  const headChars = Math.floor(maxChars * headShare)
  // Do not keep half of a surrogate pair.
  const head = text.slice(0, headChars).replace(/[\ud800-\udbff]$/, "")
  const tail = text.slice(headChars - maxChars).replace(/^[\udc00-\udfff]/, "")
  return `${head}…${tail}`
}

/**
 * Like {@link cutMiddle}, but drops the stack frames of a long text first, because they would displace the exception.
 */
export const shorten = (text: string, maxChars: number, headShare?: number): string =>
  text.length <= maxChars ? text : cutMiddle(dropFrames(text), maxChars, headShare)

/** The longest text of a node that a log line or a report quotes in full. */
const maxQuoteChars = 200

const escapeControls = (text: string): string => printable(text).replaceAll("\n", "\\n").replaceAll("\t", "\\t")

/** Shortens a text, and escapes all its control characters, so that it fits into one line of a log or a report. */
export const oneLine = (text: string): string => {
  const line = escapeControls(text)
  // `shorten` cannot recognize frames once their line feeds are escaped.
  return line.length <= maxQuoteChars ? line : shorten(escapeControls(dropFrames(text)), maxQuoteChars)
}

/** Quotes the text of an error after a colon. Empty if the error has no text, which Maelstrom allows. */
export const quoteAfterColon = (text: unknown): string =>
  typeof text === "string" && text !== "" ? `: "${oneLine(text)}"` : ""

/** Formats the body of an error reply, as in `error 10: "nobody handles pass_on"`. */
export const formatErrorReply = ({ code, text }: { readonly code?: unknown; readonly text?: unknown }): string =>
  `${typeof code === "number" ? `error ${code}` : "an error"}${quoteAfterColon(text)}`
