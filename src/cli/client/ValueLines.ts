/**
 * JSON Lines, as the commands print and read values. `parse` accepts whatever `print` writes.
 */
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import * as Stdio from "effect/Stdio"
import * as Stream from "effect/Stream"
import * as Lines from "../../node/protocol/Lines.ts"
import { readValue } from "../../node/protocol/Literals.ts"
import type { Value } from "../../node/protocol/Value.ts"
import { forNodes } from "../../service/client/RequestJson.ts"
import * as Process from "../Process.ts"

/** Formats JSON on one line. It also escapes DEL, C1 and bidi controls, which JSON allows and a terminal would obey. */
export const format = (value: Value): string =>
  JSON.stringify(value).replaceAll(
    /[\u007F-\u009F\u202A-\u202E\u2066-\u2069]/g,
    (control) => `\\u${control.charCodeAt(0).toString(16).padStart(4, "0")}`
  )

/** Formats a value of the set. Scripts compare these lines, so they stay byte for byte as in 0.2.0. */
export const formatPlain = (value: Value): string => JSON.stringify(value)

/** Parses a line, or returns why a node could not carry its value unaltered. */
export const parse = (line: Lines.Line): Result.Result<Value, string> =>
  typeof line === "string" ? readValue(forNodes(line), "value", "not JSON") : Result.fail(line.reason || "not UTF-8")

/** Prints pages of values with backpressure, until they end or stdout is closed. */
export const print = Effect.fnUntraced(function* <E, R>(
  pages: Stream.Stream<ReadonlyArray<Value>, E, R>,
  formatLine = format
) {
  const stdio = yield* Stdio.Stdio
  const write = (values: ReadonlyArray<Value>) =>
    Stream.run(Stream.make(`${values.map(formatLine).join("\n")}\n`), stdio.stdout()).pipe(
      // `outputClosed` ends the race, and `Process` reports the error unless the reader has simply left.
      Effect.catch(() => Effect.never)
    )
  yield* Effect.raceFirst(
    Process.outputClosed,
    Stream.runForEach(pages, (values) => (values.length === 0 ? Effect.void : write(values)))
  )
})

/** A line of input that is not blank. */
export interface NumberedLine {
  /** Counts from 1, blank lines included. */
  readonly number: number
  readonly line: Lines.Line
}

interface Position {
  readonly rest: Lines.PartialLine
  readonly count: number
}

const numbered = (lines: ReadonlyArray<Lines.Line>, before: number): ReadonlyArray<NumberedLine> =>
  lines
    .map((line, index) => ({ number: before + index + 1, line }))
    .filter(({ line }) => typeof line !== "string" || line.trim() !== "")

/** The lines that each chunk of bytes completes. */
export const split = <E, R>(bytes: Stream.Stream<Uint8Array, E, R>): Stream.Stream<ReadonlyArray<NumberedLine>, E, R> =>
  Stream.mapAccum(
    bytes,
    (): Position => ({ rest: Lines.start, count: 0 }),
    ({ count, rest }, chunk) => {
      const [next, lines] = Lines.push(rest, chunk)
      return [{ rest: next, count: count + lines.length }, [numbered(lines, count)]]
    },
    { onHalt: ({ count, rest }) => [numbered(Lines.end(rest), count)] }
  )
