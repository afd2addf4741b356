/**
 * Splits a text into rows and cells with csv-parse. A quoted cell may contain separators and line breaks.
 */
import { Parser } from "csv-parse"
import { parse } from "csv-parse/sync"
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import * as Result from "effect/Result"
import * as Stream from "effect/Stream"
import * as Process from "../../../Process.ts"
import { maxLineLength } from "../line/Lines.ts"

/** The cells of a row, without their quotes and without white space around them. */
export type Cells = ReadonlyArray<string>

/** A row of a table. */
export interface Row {
  readonly firstLine: number
  readonly lastLine: number
  /** The text of the row, with its quotes and separators. */
  readonly raw: string
  readonly cells: Cells
}

/** A quote in the middle of a cell, as in `5" disk`, is text. */
const dialect = { ltrim: true, record_delimiter: "\n", relax_column_count: true, relax_quotes: true }

/** Splits a single row. Returns undefined if a quote is not closed, or if text follows a closing quote in its cell. */
export const splitStrictly = (text: string, separator: string): Cells | undefined =>
  Result.try(() => parse(text, { ...dialect, delimiter: separator, rtrim: true })).pipe(
    Result.map(([cells = [""], ...more]) => (more.length === 0 ? cells.map((cell) => cell.trim()) : undefined)),
    Result.getOrUndefined
  )

/** Splits one line, and never fails: a stray quote is text. A line without quotes needs no parser, which is slow. */
export const splitLine = (line: string, separator: string): Cells =>
  (line.includes('"') ? splitStrictly(line, separator) : undefined) ?? line.split(separator).map((cell) => cell.trim())

const unclosedQuote = (line: number, orElse = ""): Process.UsageError =>
  Process.usage(`line ${line}: this row has a quote that is not closed${orElse}; close the quote, or remove it`)

/** The index at which the first `lineCount` lines of a text end. */
const endOfLines = (text: string, lineCount: number): number => {
  let end = -1
  for (let line = 0; line < lineCount; line++) end = text.indexOf("\n", end + 1)
  return end === -1 ? text.length : end
}

const countLineFeeds = (cells: Cells): number =>
  cells.reduce((count, cell) => (cell.includes("\n") ? count + cell.split("\n").length - 1 : count), 0)

/**
 * Matches a comment mark, such as `#`, at the start of a line or after its leading address. A quote in such a comment
 * opens no cell. But the mark is text within a quoted cell, and only the parser knows where those cells are. So `read`
 * adds a carriage return to each mark, which is the parser's comment character. The text has no carriage returns.
 */
const commentMarkOf = (separator: string): RegExp => {
  const blank = String.raw`[^\S\n${separator}]`
  const address = String.raw`[\w/-]*[.:][\w.:/-]*`
  return new RegExp(`(?:^|\n)${blank}*(?:(?:${address}${blank}+)?(?:#|//)|!|${separator === ";" ? "; " : ";"})`, "g")
}

/** Reads the rows that each chunk completes. Lines must end with a line feed alone. A comment is a row of one line. */
export const read = <E>(
  text: Stream.Stream<string, E>,
  separator: string
): Stream.Stream<ReadonlyArray<Row>, E | Process.UsageError> =>
  Stream.suspend(() => {
    const rows = new Array<Row>()
    const commentMark = commentMarkOf(separator)
    // The parser is given whole lines, so that no chunk ends within the mark of a comment.
    let partialLine = ""
    // The text from `nextLine` on. The option `raw` of csv-parse is no substitute: it garbles a no-break space that it
    // trims. Nor does `max_record_size` bound the memory, since it does not count separators.
    let unfinished = ""
    let nextLine = 1
    let hasSeenQuote = false
    let failure: Process.UsageError | undefined
    const add = (lenient: Cells): void => {
      const lastLine = nextLine + countLineFeeds(lenient)
      const raw = unfinished.slice(0, endOfLines(unfinished, lastLine - nextLine + 1))
      // csv-parse keeps the quotes of a cell like `"Big" scanner`. If such a cell spans lines, its first quote was
      // never closed, and it has swallowed the rows up to the next quote.
      const strict = lenient.some((cell) => cell.startsWith('"')) ? splitStrictly(raw, separator) : lenient
      if (strict === undefined && lenient.some((cell) => /^".*\n/s.test(cell))) failure ??= unclosedQuote(nextLine)
      const cells =
        raw.search(commentMark) === 0
          ? splitLine(raw, separator)
          : (strict ?? lenient).map((cell) => cell.replaceAll("\r", "").trim())
      if (failure === undefined) rows.push({ firstLine: nextLine, lastLine, raw, cells })
      nextLine = lastLine + 1
      unfinished = unfinished.slice(raw.length + 1)
    }
    const parser: Parser = new Parser({
      ...dialect,
      comment: "\r",
      delimiter: separator,
      on_record: (cells) => {
        add(cells)
        // Even with `relax_column_count`, csv-parse builds an error for each row that is not as wide as the first, such
        // as an empty row. That is slow, so every row counts as the first.
        Object.assign(parser.info, { records: 0 })
        return undefined
      }
    }).on("error", constVoid)
    /** Parses a chunk, or the rest at the end of the text. Returns the rows that are now complete. */
    const feed = (chunk: string | undefined): Effect.Effect<ReadonlyArray<Row>> =>
      Effect.callback((resume) => {
        const done = (error?: Error | null): void => {
          if (error) failure ??= unclosedQuote(nextLine)
          if (unfinished.length > maxLineLength) failure ??= unclosedQuote(nextLine, ", or is longer than 1 MiB")
          resume(Effect.succeed(rows.splice(0)))
        }
        unfinished += chunk ?? ""
        const lines = partialLine + (chunk ?? "")
        const end = chunk === undefined ? lines.length : lines.lastIndexOf("\n") + 1
        partialLine = lines.slice(end)
        // Up to the first quote, each line is a row, so the slow parser is not needed.
        if (!(hasSeenQuote ||= lines.includes('"'))) {
          for (const [line] of lines.slice(0, end).matchAll(/[^\n]*\n|[^\n]+/gy)) add(splitLine(line, separator))
          return done()
        }
        const marked = lines.slice(0, end).replaceAll(commentMark, "$&\r")
        if (chunk === undefined) parser.end(marked, done)
        else parser.write(marked, done)
      })
    // The rows before a failure are emitted first.
    const failIfBroken = Stream.suspend(() => (failure === undefined ? Stream.empty : Stream.fail(failure)))
    return Stream.concat(text, Stream.make(undefined)).pipe(
      Stream.flatMap((chunk) => Stream.concat(Stream.fromEffect(feed(chunk)), failIfBroken))
    )
  })
