/**
 * Splits a text into rows and cells with csv-parse. A quoted cell may contain separators and line breaks.
 */
import { Parser } from "csv-parse"
import { parse } from "csv-parse/sync"
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import * as Predicate from "effect/Predicate"
import * as Result from "effect/Result"
import * as Stream from "effect/Stream"
import * as Process from "../../../Process.ts"
import { maxLineLength, separators } from "../Lines.ts"

/** The cells of a row, without their quotes and without white space around them. */
export type Cells = ReadonlyArray<string>

/** A row of a table. */
export interface Row {
  readonly firstLine: number
  readonly lastLine: number
  /** As it is written. */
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

const cellPatterns: ReadonlyMap<string, RegExp> = new Map(
  separators.map((sep) => [sep, new RegExp(`[${sep}](?: *"([^"]*(?:""[^"]*)*)" *(?![^${sep}])|([^${sep}]*))`, "g")])
)

/**
 * Splits one line, and never fails. This is for the lines of a list that is not read as a table: csv-parse would slow
 * down every import, and would take the lines after a stray quote for one cell.
 */
export const splitLine = (line: string, separator: string): Cells => {
  const pattern = line.includes('"') ? cellPatterns.get(separator) : undefined
  if (pattern === undefined) return line.split(separator).map((cell) => cell.trim())
  const [text, cells] = [separator + line, new Array<string>()]
  for (let match = pattern.exec(text); match !== null; match = pattern.exec(text)) {
    cells.push((match[2] ?? match[1]?.replaceAll('""', '"') ?? "").trim())
  }
  return cells
}

const unclosedQuote = (line: number, orElse = ""): Process.UsageError =>
  Process.usage(`line ${line}: this row has a quote that is not closed${orElse}; close the quote, or remove it`)

/** With the option `raw`, csv-parse wraps each record like this, which its types do not say. */
const isRawRecord = (value: unknown): value is { readonly record: Cells; readonly raw: string } =>
  Predicate.hasProperty(value, "raw")

/**
 * Reads the rows that each chunk completes. Lines must end with a line feed alone. A row of another width than
 * `usualWidth` is read too, but more slowly.
 */
export const read = <E>(
  text: Stream.Stream<string, E>,
  separator: string,
  usualWidth = 1
): Stream.Stream<ReadonlyArray<Row>, E | Process.UsageError> =>
  Stream.suspend(() => {
    const rows: Array<Row> = []
    let [nextLine, unfinishedLength] = [0, 0]
    let failure: Process.UsageError | undefined
    const add = (lenient: Cells, written: string): void => {
      const raw = written.endsWith("\n") ? written.slice(0, -1) : written
      const lastLine = nextLine + raw.split("\n").length - 1
      // csv-parse keeps the quotes of a cell like `"Big" scanner`. If such a cell spans lines, its first quote was
      // never closed, and it has swallowed the rows up to the next quote.
      const strict = lenient.some((cell) => cell.startsWith('"')) ? splitStrictly(raw, separator) : lenient
      if (strict === undefined && lenient.some((cell) => /^".*\n/s.test(cell))) failure ??= unclosedQuote(nextLine)
      const cells = (strict ?? lenient).map((cell) => cell.trim())
      if (failure === undefined && nextLine > 0) rows.push({ firstLine: nextLine, lastLine, raw, cells })
      nextLine = lastLine + 1
      unfinishedLength = 0
    }
    const parser = new Parser({
      ...dialect,
      delimiter: separator,
      raw: true,
      on_record: (record: unknown) => void (isRawRecord(record) && add(record.record, record.raw))
    }).on("error", constVoid)
    const feed = (chunk: string | undefined): Effect.Effect<ReadonlyArray<Row>> =>
      Effect.callback((resume) => {
        const done = (error?: Error | null): void => {
          if (error) failure ??= unclosedQuote(nextLine)
          if (unfinishedLength > maxLineLength) failure ??= unclosedQuote(nextLine, ", or is longer than 1 MiB")
          unfinishedLength += chunk?.length ?? 0
          resume(Effect.succeed(rows.splice(0)))
        }
        if (chunk === undefined) parser.end(done)
        else parser.write(chunk, done)
      })
    // csv-parse builds an error for each row that is not as wide as the first, which may be a title. So an empty row of
    // the usual width comes first, as line 0.
    return Stream.make(`${separator.repeat(usualWidth - 1)}\n`).pipe(
      Stream.concat(text),
      Stream.concat(Stream.make(undefined)),
      Stream.flatMap((chunk) =>
        Stream.concat(
          Stream.fromEffect(feed(chunk)),
          Stream.suspend(() => (failure === undefined ? Stream.empty : Stream.fail(failure)))
        )
      )
    )
  })
