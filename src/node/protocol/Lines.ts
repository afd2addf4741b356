/**
 * Line framing: bytes → lines of text.
 *
 * A chunk of bytes may end anywhere, even inside a character. Only complete lines are decoded, so no character is
 * split; the partial last line waits for the next chunk. Invalid UTF-8 is never silently replaced: its line is reported
 * as unreadable. A byte order mark is stripped from the start of any line, because the input may be several
 * concatenated files that each begin with such a mark.
 */

/** A line that is not a message, and why. The reason is empty for a blank line, which needs no warning. */
export class Unreadable {
  readonly _tag = "Unreadable"
  readonly reason: string
  constructor(reason: string) {
    this.reason = reason
  }
}

/** A line without its line feed; {@link Unreadable} if its bytes are not text. */
export type Line = string | Unreadable

/** The buffered start of a line whose end has not arrived. */
export interface PartialLine {
  /** How many bytes of the line have arrived. Past the limit they are counted but not buffered. */
  readonly size: number
  /** The latest chunk, linked to the earlier ones. */
  readonly last?: Fragment
}

interface Fragment {
  readonly bytes: Uint8Array
  readonly before?: Fragment
}

/** The state at the start of a stream. */
export const start: PartialLine = { size: 0 }

/** The line length limit. JavaScript's strings and a node's memory are both limited. */
export const maxBytes = 128 * 1024 * 1024

const lineFeed = 0x0a

// `ignoreBOM` keeps byte order marks in the text. Otherwise the decoder would strip the first one of each chunk.
const decoder = new TextDecoder("utf-8", { ignoreBOM: true, fatal: true })
const byteOrderMark = "\uFEFF"

const join = (partial: PartialLine): Uint8Array => {
  const joined = new Uint8Array(partial.size)
  let end = partial.size
  for (let fragment = partial.last; fragment !== undefined; fragment = fragment.before) {
    end -= fragment.bytes.length
    joined.set(fragment.bytes, end)
  }
  return joined
}

/** The text of these bytes; undefined if they are not UTF-8. */
const decode = (bytes: Uint8Array): string | undefined => {
  try {
    return decoder.decode(bytes)
  } catch {
    return undefined
  }
}

const notUtf8 = new Unreadable("not UTF-8")

const withoutMark = (line: string): string => (line.startsWith(byteOrderMark) ? line.slice(1) : line)

const decodeLine = (bytes: Uint8Array): Line => {
  const text = decode(bytes)
  return text === undefined ? notUtf8 : withoutMark(text)
}

/** Decodes complete lines. The last one comes without its line feed. */
const decodeLines = (bytes: Uint8Array): ReadonlyArray<Line> => {
  const text = decode(bytes)
  if (text !== undefined) {
    const all = text.split("\n")
    return text.includes(byteOrderMark) ? all.map(withoutMark) : all
  }
  const lines: Array<Line> = []
  for (let from = 0; from <= bytes.length;) {
    const end = bytes.indexOf(lineFeed, from)
    const to = end === -1 ? bytes.length : end
    lines.push(decodeLine(bytes.subarray(from, to)))
    from = to + 1
  }
  return lines
}

const append = (partial: PartialLine, bytes: Uint8Array, limitBytes: number): PartialLine => {
  const { last } = partial
  const size = partial.size + bytes.length
  if (size > limitBytes) return { size }
  return { size, last: last === undefined ? { bytes } : { bytes, before: last } }
}

const decodePartial = (partial: PartialLine, limitBytes: number): ReadonlyArray<Line> =>
  partial.size > limitBytes ? [new Unreadable(`longer than ${limitBytes} bytes`)] : decodeLines(join(partial))

/** Feeds a chunk. Returns the new partial line, and the lines that the chunk completes. */
export const push = (
  partial: PartialLine,
  chunk: Uint8Array,
  limitBytes: number = maxBytes
): readonly [rest: PartialLine, lines: ReadonlyArray<Line>] => {
  const end = chunk.lastIndexOf(lineFeed)
  if (end === -1) return [append(partial, chunk, limitBytes), []]
  const first = partial.size === 0 ? -1 : chunk.indexOf(lineFeed)
  const lines = [
    ...(first === -1 ? [] : decodePartial(append(partial, chunk.subarray(0, first), limitBytes), limitBytes)),
    ...(first === end ? [] : decodeLines(chunk.subarray(first + 1, end)))
  ]
  return [end === chunk.length - 1 ? start : append(start, chunk.subarray(end + 1), limitBytes), lines]
}

/** The unterminated last line of a stream, if any. */
export const end = (partial: PartialLine, limitBytes: number = maxBytes): ReadonlyArray<Line> =>
  partial.size === 0 ? [] : decodePartial(partial, limitBytes)

/**
 * Splits a whole file into lines. {@link push} checks the length only of lines that span chunks, so the file is fed to
 * it in chunks of at most {@link maxBytes}.
 */
export const all = (bytes: Uint8Array): ReadonlyArray<Line> => {
  const chunks: Array<ReadonlyArray<Line>> = []
  let partial = start
  for (let from = 0; from < bytes.length; from += maxBytes) {
    const [next, lines] = push(partial, bytes.subarray(from, from + maxBytes))
    chunks.push(lines)
    partial = next
  }
  return [...chunks, end(partial)].flat()
}
