/**
 * Reads a JSON array of strings as a list, in which each string is a line.
 */
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Predicate from "effect/Predicate"
import * as Result from "effect/Result"
import * as Stream from "effect/Stream"
import type * as Process from "../../Process.ts"
import { JsonArray, type Parsed } from "./JsonArray.ts"
import * as Layout from "./Layout.ts"
import { toRow } from "./LineList.ts"
import * as Lines from "./Lines.ts"
import type { List, Placed } from "./List.ts"
import * as ListLines from "./ListLines.ts"
import type { Source } from "./Source.ts"
import { Survey } from "./Survey.ts"
import * as Csv from "./table/Csv.ts"
import * as Verdicts from "./Verdicts.ts"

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

const readElements = (source: Source): Stream.Stream<ReadonlyArray<Parsed>, Process.UsageError> =>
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

const split = ({ text }: Lines.Line): Csv.Cells => Csv.splitLine(text, ",")

/** Reads ahead to find the layout. */
export const open = Effect.fnUntraced(function* (source: Source): Effect.fn.Return<List, Process.UsageError> {
  const elements = readElements(source)
  const lines = Stream.map(elements, (chunk) => chunk.flatMap((one) => Result.getOrUndefined(toLine(one)) ?? []))
  const survey = new Survey({ headings: [], shape: undefined })
  const { format } = yield* Layout.detect(lines, (line) => survey.add(toRow(line, split)))
  const policy = survey.conclude()
  const begin: List["begin"] = () => {
    const filter = Verdicts.makeFilter(policy)
    const read = (element: Parsed): ReadonlyArray<Placed> => {
      const [{ isFatal, place }, line] = [element, toLine(element)]
      if (Result.isFailure(line)) return [{ place, outcome: Result.fail(line.failure), isFatal }]
      if (line.success === undefined) return []
      return [
        { place, ...filter(toRow(line.success, split), ListLines.read(line.success, { format, header: undefined })) }
      ]
    }
    return { outcomes: Stream.map(elements, (chunk) => chunk.flatMap(read)), summarise: () => [] }
  }
  return { format, description: "a JSON array of strings", table: undefined, begin }
})
