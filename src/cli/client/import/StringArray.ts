/**
 * Reads a JSON array of strings as a list, in which each string is a line.
 */
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Predicate from "effect/Predicate"
import * as Result from "effect/Result"
import * as Stream from "effect/Stream"
import type * as Process from "../../Process.ts"
import { type Finding, invalid, type Pass, type Row } from "./Findings.ts"
import { JsonArray, type Parsed } from "./JsonArray.ts"
import * as Layout from "./line/Layout.ts"
import * as Lines from "./line/Lines.ts"
import * as LineList from "./LineList.ts"
import type { Source } from "./Source.ts"

/** Whether an input begins as an array of strings, or as an empty array. `[allow]` begins a section of a plain list. */
export const begins = (source: Source): Effect.Effect<boolean, Process.UsageError> =>
  Lines.decode(source).pipe(
    Stream.scan(
      () => "",
      (head, text) => (head + text.replaceAll(/\s/g, "")).slice(0, 2)
    ),
    Stream.filter(({ length }) => length === 2),
    Stream.runHead,
    Effect.map(Option.exists((head) => head === '["' || head === "[]"))
  )

const readElements = (source: Source): Pass<Parsed> =>
  Stream.suspend(() => {
    const array = new JsonArray({ bytes: Lines.maxLineLength, source: "a line of a list" })
    return Stream.concat(
      Stream.map(source, (chunk) => array.push(chunk)),
      Stream.sync(() => array.end())
    )
  })

/** The line is undefined if the string is blank or a comment. */
const toLine = ({ value }: Parsed): Result.Result<Lines.Line | undefined, string> =>
  Result.flatMap(value, (text) =>
    Predicate.isString(text) && !/[\r\n]/.test(text.trim())
      ? Result.succeed(Lines.parse(text, 0))
      : Result.fail("is no string of one line")
  )

/** Reads ahead to find the format of the strings, and returns their rows. */
export const read = Effect.fnUntraced(function* (source: Source) {
  const elements = readElements(source)
  const lines = Stream.map(elements, (chunk) => chunk.flatMap((one) => Result.getOrUndefined(toLine(one)) ?? []))
  // An array has no header.
  const layout = { ...(yield* Layout.detect(lines)), header: undefined }
  const toRows = (element: Parsed): ReadonlyArray<Row | Finding> => {
    const { isFatal, place } = element
    const line = toLine(element)
    if (Result.isFailure(line)) return [invalid(place, line.failure, isFatal)]
    return line.success === undefined ? [] : [LineList.toRow(line.success, layout, place)]
  }
  return Stream.map(elements, (chunk) => chunk.flatMap(toRows))
})
