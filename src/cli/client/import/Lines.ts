/**
 * The text of a list: its lines, comments and fields. What they mean is decided elsewhere.
 */
import * as Stream from "effect/Stream"

/** A line that is neither blank nor a comment. */
export interface Line {
  readonly number: number
  /** As it is written, without its line end. */
  readonly raw: string
  /** Without its comment, and without white space around it. */
  readonly text: string
  readonly fields: ReadonlyArray<string>
}

/** A comment, or Excel's `sep=;`. */
const comment = /^[\s"']*(?:[;!]|\/\/|sep=).*|(?:#|\s;|\s\/\/).*/s

/** What ends a column. A space only ends a word. */
export const separators: ReadonlyArray<string> = [",", ";", "|", "\t"]

/** Matches any of the `separators`. */
export const columnSeparator = new RegExp(`[${separators.join("")}]`)

/** The words of all columns, without their quotes. The first is empty if the text begins with a separator. */
export const fieldsOf = (text: string): ReadonlyArray<string> =>
  text
    .split(/[\s,;|]+/)
    .map((field) => field.replaceAll(/^["']|["']$/g, ""))
    .filter((field, index) => index === 0 || field !== "")

/** The longest line, or row of a table, that is read whole. */
export const maxLineLength = 1024 * 1024

/** Cuts the comment off a text, and trims it. */
export const withoutComment = (text: string): string => text.trim().replace(comment, "").trimEnd()

/** Returns undefined for a blank line or a comment. */
export const parse = (whole: string, number: number): Line | undefined => {
  // A line that is too long is cut, but stays too long, so that its reader refuses it.
  const raw = whole.slice(0, maxLineLength + 1)
  const text = withoutComment(raw)
  const fields = fieldsOf(text)
  return fields[0] === "" && fields.every((field) => /^-?$/.test(field)) ? undefined : { number, raw, text, fields }
}

/**
 * The text of each chunk, with line feeds as line ends. A comment may be in any encoding, so bad bytes are replaced.
 */
export const decode = <E>(source: Stream.Stream<Uint8Array, E>): Stream.Stream<string, E> =>
  Stream.suspend(() => {
    const decoder = new TextDecoder()
    let isAfterCarriageReturn = false
    const decodeChunk = (chunk: Uint8Array): string => {
      const decoded = decoder.decode(chunk, { stream: true })
      const text = isAfterCarriageReturn ? decoded.replace(/^\n/, "") : decoded
      if (decoded !== "") isAfterCarriageReturn = decoded.endsWith("\r")
      return text.replaceAll(/\r\n?/g, "\n")
    }
    return Stream.concat(
      Stream.map(source, decodeChunk),
      Stream.sync(() => decoder.decode())
    )
  })

/** The lines that each chunk completes. */
export const read = <E>(source: Stream.Stream<Uint8Array, E>): Stream.Stream<ReadonlyArray<Line>, E> =>
  Stream.suspend(() => {
    let [unfinished, lineCount] = ["", 0]
    const split = (text: string): ReadonlyArray<string> => {
      const [first = "", ...others] = text.split("\n")
      const lines = [unfinished.length > maxLineLength ? unfinished : unfinished + first, ...others]
      unfinished = lines.pop() ?? ""
      return lines
    }
    return Stream.map(decode(source), split).pipe(
      Stream.concat(Stream.sync(() => [unfinished])),
      Stream.map((lines) => lines.flatMap((line) => parse(line, ++lineCount) ?? []))
    )
  })
