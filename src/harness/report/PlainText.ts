/**
 * Shortens the sentences and logs of a run for its report: nodes may write anything, at any length.
 */
import { shorten } from "../../node/text/Untrusted.ts"
import { withoutColours } from "../history/Crashes.ts"

/** The longest sentence of a verdict that is shown in full. */
const maxSentenceChars = 600

/** Shortens a sentence of a verdict, which may quote a node or a value. */
export const shortenSentence = (text: string): string => shorten(text, maxSentenceChars)

const maxLogLines = 12
const maxLogLineChars = 200

/** The last line often says why the node exited, and may quote a whole message. */
const maxLastLogLineChars = 4000

/**
 * What may follow the last line that a node logs: an empty line, or a line that Node.js or `go run` adds to every
 * crash.
 */
const trailer = /^(Node\.js v.*|exit status \d+|\s*)$/

const isPlace = (line = ""): boolean => /^\s+at /.test(line)

/** Rust gives each frame two lines: its number and function, and its place. */
const isStackFrame = (line = "", next?: string): boolean => isPlace(line) || (/^ +\d+: /.test(line) && isPlace(next))

/**
 * The end of a node's log, without colours. A long line is cut, keeping mostly its end. A stack trace is cut to its top
 * frames, so that the error message above it still fits.
 */
export const logTail = (lines: ReadonlyArray<string>): ReadonlyArray<string> => {
  const plain = lines.map(withoutColours)
  const isDeepFrame = (index: number) =>
    [0, 1, 2, 3].every((back) => isStackFrame(plain[index - back], plain[index - back + 1]))
  const kept = plain.flatMap((line, index) => (!isDeepFrame(index) ? [line] : isDeepFrame(index - 1) ? [] : ["    …"]))
  const tail = kept.length > maxLogLines ? ["…", ...kept.slice(-maxLogLines)] : kept
  const lastIndex = tail.findLastIndex((line) => !trailer.test(line))
  return tail.map((line, index) => shorten(line, index === lastIndex ? maxLastLogLineChars : maxLogLineChars, 0.25))
}
