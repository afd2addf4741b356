/**
 * The text of a list: its lines, comments and fields. What they mean is decided elsewhere.
 */
import type * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import type * as Process from "../../../Process.ts"

/** The text of a list in chunks, with line feeds as line ends. It can be read repeatedly. */
export type Text = Stream.Stream<string, Process.UsageError>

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
export const fieldsOf = (text: string): ReadonlyArray<string> => {
  if (!/[\s,;|"']/.test(text)) return [text]
  return text
    .split(/[\s,;|]+/)
    .map((field) => (/["']/.test(field) ? field.replaceAll(/^["']|["']$/g, "") : field))
    .filter((field, index) => index === 0 || field !== "")
}

/** The rest of a text after its first `count` fields, from the next field on. */
export const dropFields = (text: string, count: number): string => {
  let left = count
  for (const { 0: word, index } of text.matchAll(/[^\s,;|]+/g)) {
    if (!/^["']{1,2}$/.test(word) && left-- === 0) return text.slice(index)
  }
  return ""
}

/** The longest line, or row of a table, that is read whole. */
export const maxLineLength = 1024 * 1024

/** Cuts the comment off a text, and trims it. */
export const withoutComment = (text: string): string => text.trim().replace(comment, "").trimEnd()

/** The comment of a line, with its mark and the white space before it. Empty if the line has none. */
export const commentOf = ({ raw, text }: Line): string => raw.trim().slice(text.length)

/** Returns undefined for a blank line or a comment. */
export const parse = (whole: string, number: number): Line | undefined => {
  // A line that is too long is cut, but stays too long, so that its reader refuses it.
  const raw = whole.slice(0, maxLineLength + 1)
  const text = withoutComment(raw)
  const fields = fieldsOf(text)
  return fields[0] === "" && fields.every((field) => /^-?$/.test(field)) ? undefined : { number, raw, text, fields }
}

/** Decodes UTF-8. A comment may be in any encoding, so bad bytes are replaced. */
export const decode = (source: Stream.Stream<Uint8Array, Process.UsageError>): Text =>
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

/** The lines that each chunk completes, as they are written. */
export const readRaw = (text: Text): Stream.Stream<ReadonlyArray<string>, Process.UsageError> =>
  Stream.suspend(() => {
    let unfinished = ""
    const split = (chunk: string): ReadonlyArray<string> => {
      const [first = "", ...others] = chunk.split("\n")
      const lines = [unfinished.length > maxLineLength ? unfinished : unfinished + first, ...others]
      unfinished = lines.pop() ?? ""
      return lines
    }
    return Stream.map(text, split).pipe(Stream.concat(Stream.sync(() => [unfinished])))
  })

/** The lines that each chunk completes, except for blank lines and comments. */
export const read = (text: Text): Stream.Stream<ReadonlyArray<Line>, Process.UsageError> =>
  Stream.suspend(() => {
    let lineCount = 0
    return Stream.map(readRaw(text), (lines) =>
      lines.map((line) => parse(line, ++lineCount)).filter((line) => line !== undefined)
    )
  })

/** The first lines of a list, from which its kind is judged. */
export const sample = (text: Text): Effect.Effect<ReadonlyArray<Line>, Process.UsageError> =>
  read(text).pipe(Stream.flattenIterable, Stream.take(1000), Stream.runCollect)
