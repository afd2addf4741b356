/**
 * The text of a list: its encoding, lines, comments and fields. What they mean is decided elsewhere.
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

const maxLineLength = 1024 * 1024

const parse = (whole: string, number: number): Line | undefined => {
  // The rest of a longer line becomes a field that is no address, so that it is never taken for a complete list.
  const raw = whole.length > maxLineLength ? `${whole.slice(0, maxLineLength)} …` : whole
  const text = raw.trim().replace(comment, "").trimEnd()
  const fields = fieldsOf(text)
  return fields[0] === "" && fields.every((field) => /^-?$/.test(field)) ? undefined : { number, raw, text, fields }
}

/** The encoding of a text that begins with these bytes. */
export const encodingOf = ([first, second]: Uint8Array): "utf-8" | "utf-16le" | "utf-16be" => {
  if (first === 0xff || second === 0) return "utf-16le"
  return first === 0xfe || first === 0 ? "utf-16be" : "utf-8"
}

/** The lines that each chunk completes. A comment may be in any encoding, so bad bytes are replaced. */
export const read = <E>(source: Stream.Stream<Uint8Array, E>): Stream.Stream<ReadonlyArray<Line>, E> =>
  Stream.suspend(() => {
    let decoder: InstanceType<typeof TextDecoder> | undefined
    let [unfinished, isAfterCarriageReturn, lineCount] = ["", false, 0]
    const split = (chunk: Uint8Array): ReadonlyArray<string> => {
      decoder ??= new TextDecoder(encodingOf(chunk))
      const decoded = decoder.decode(chunk, { stream: true })
      const text = isAfterCarriageReturn ? decoded.replace(/^\n/, "") : decoded
      if (decoded !== "") isAfterCarriageReturn = decoded.endsWith("\r")
      const [first = "", ...others] = text.split(/\r\n?|\n/)
      const lines = [unfinished.length > maxLineLength ? unfinished : unfinished + first, ...others]
      unfinished = lines.pop() ?? ""
      return lines
    }
    return Stream.map(source, split).pipe(
      Stream.concat(Stream.sync(() => [unfinished + (decoder?.decode() ?? "")])),
      Stream.map((lines) => lines.flatMap((line) => parse(line, ++lineCount) ?? []))
    )
  })
