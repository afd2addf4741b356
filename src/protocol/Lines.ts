/**
 * Bytes → lines of text.
 *
 * Bytes arrive in chunks that end anywhere, also within a character. Only whole lines are decoded, so no character is
 * ever cut; what is left of the last line waits for the next chunk. Bytes that are not UTF-8 are never replaced in
 * silence: their line is reported as unreadable. A line may begin with a byte order mark, because files that begin with one
 * are joined; it is left out.
 */

/** A line that is no message, and why. The reason is empty if the line is blank: nothing is wrong with that. */
export class Unreadable {
  readonly _tag = "Unreadable"
  readonly reason: string
  constructor(reason: string) {
    this.reason = reason
  }
}

/** A line without its line feed; {@link Unreadable} if its bytes are not text. */
export type Line = string | Unreadable

/** The beginning of a line whose end has not arrived. */
export interface Rest {
  /** How many bytes of the line have arrived; none of them are kept once the line is too long. */
  readonly size: number
  /** The latest chunk of it, linked to those before. */
  readonly last?: Part
  /** Whether a line in UTF-16 has come before. Only the first is named. */
  readonly isUtf16: boolean
}

interface Part {
  readonly bytes: Uint8Array
  readonly before?: Part
}

/** Where a stream begins. */
export const start: Rest = { size: 0, isUtf16: false }

/** The length of the longest line that is read, in bytes. JavaScript's strings and a node's memory have limits. */
export const maxBytes = 128 * 1024 * 1024

const lineFeed = 0x0a

// It keeps byte order marks. Otherwise, it would leave out the first one of each chunk.
const decoder = new TextDecoder("utf-8", { ignoreBOM: true, fatal: true })
const byteOrderMark = "\uFEFF"

const join = (rest: Rest): Uint8Array => {
  const whole = new Uint8Array(rest.size)
  let end = rest.size
  for (let part = rest.last; part !== undefined; part = part.before) {
    end -= part.bytes.length
    whole.set(part.bytes, end)
  }
  return whole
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
const utf16 = new Unreadable("UTF-16, as may be more lines; text must be UTF-8")
const utf16Again = new Unreadable("")

/** Whether a line begins with a byte order mark of UTF-16, with ASCII in UTF-16, or with what is left of its line feed. */
const isUtf16 = ([first, second]: Uint8Array): boolean =>
  first === 0 || second === 0 || (first === 0xff && second === 0xfe) || (first === 0xfe && second === 0xff)

const withoutMark = (line: string): string => (line.startsWith(byteOrderMark) ? line.slice(1) : line)

const decodeLine = (bytes: Uint8Array): Line => {
  if (isUtf16(bytes)) return utf16
  const text = decode(bytes)
  return text === undefined ? notUtf8 : withoutMark(text)
}

/** Decodes bytes that consist of whole lines, the last one without its line feed. */
const decodeLines = (bytes: Uint8Array): ReadonlyArray<Line> => {
  const text = decode(bytes)
  if (text !== undefined && !text.includes("\0")) {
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

const keep = (rest: Rest, bytes: Uint8Array): Rest => {
  const { isUtf16: isNamed, last } = rest
  const size = rest.size + bytes.length
  if (size > maxBytes) return { size, isUtf16: isNamed }
  return { size, last: last === undefined ? { bytes } : { bytes, before: last }, isUtf16: isNamed }
}

const tooLong = new Unreadable(`longer than ${maxBytes} bytes`)

const close = (rest: Rest): ReadonlyArray<Line> => (rest.size > maxBytes ? [tooLong] : decodeLines(join(rest)))

/** Leaves only the first line in UTF-16 with a reason. */
const nameOnce = (lines: ReadonlyArray<Line>, isNamed: boolean): ReadonlyArray<Line> => {
  const first = isNamed ? -1 : lines.indexOf(utf16)
  return lines.map((line, index) => (line === utf16 && index !== first ? utf16Again : line))
}

/** The lines that a chunk completes, and what is left. */
export const push = (rest: Rest, chunk: Uint8Array): readonly [rest: Rest, lines: ReadonlyArray<Line>] => {
  const end = chunk.lastIndexOf(lineFeed)
  if (end === -1) return [keep(rest, chunk), []]
  const first = rest.size === 0 ? -1 : chunk.indexOf(lineFeed)
  const lines = [
    ...(first === -1 ? [] : close(keep(rest, chunk.subarray(0, first)))),
    ...(first === end ? [] : decodeLines(chunk.subarray(first + 1, end)))
  ]
  const begun = { size: 0, isUtf16: rest.isUtf16 || lines.includes(utf16) }
  const next = end === chunk.length - 1 ? begun : keep(begun, chunk.subarray(end + 1))
  return [next, next.isUtf16 ? nameOnce(lines, rest.isUtf16) : lines]
}

/** The line that the end of the stream completes, if any. */
export const end = (rest: Rest): ReadonlyArray<Line> => (rest.size === 0 ? [] : nameOnce(close(rest), rest.isUtf16))

/** All lines of a file. Only lines in several chunks are measured, so no chunk is longer than a line may be. */
export const all = (bytes: Uint8Array): ReadonlyArray<Line> => {
  const chunks: Array<ReadonlyArray<Line>> = []
  let rest = start
  for (let from = 0; from < bytes.length; from += maxBytes) {
    const [next, lines] = push(rest, bytes.subarray(from, from + maxBytes))
    chunks.push(lines)
    rest = next
  }
  return [...chunks, end(rest)].flat()
}
