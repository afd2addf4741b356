/**
 * Reads a history in any format: bytes → text → one text for each operation → parsed maps → operations.
 *
 * The contents decide the format, not the file's name.
 */
import * as Effect from "effect/Effect"
import * as Predicate from "effect/Predicate"
import * as Result from "effect/Result"
import * as Stream from "effect/Stream"
import * as Edn from "./Edn.ts"
import type { Collector, Recording } from "./Format.ts"
import { findHeapShortage } from "./HeapGuard.ts"
import { describeRepeatedKey, Invalid } from "./Invalid.ts"
import * as Jepsen from "./Jepsen.ts"
import * as Native from "./Native.ts"
import * as Numbers from "../history/Numbers.ts"
import { type Entry, Splitter } from "./Splitter.ts"
import * as Text from "./Text.ts"

/** Describes the inputs that `judge` accepts. It is appended to error messages. */
export const forms =
  "judge reads a run's folder, its operations.jsonl, or the history.edn of Maelstrom or Jepsen, also as JSON; " +
  "a file may be gzipped, and is UTF-8, or UTF-16 with a byte order mark"

const parseJson = ({ at, text }: Entry, readNumber: Numbers.ReadNumber): Result.Result<unknown, Invalid> =>
  Result.try({
    try: () => Numbers.parseJson(text, readNumber),
    // V8's message may quote the text, line breaks included.
    catch: (error) => new Invalid({ reason: `not JSON (${String(error).replaceAll(/\p{Cc}+/gu, " ")})`, at })
  }).pipe(
    Result.flatMap((fields) => {
      const reason = describeRepeatedKey(text)
      return reason === undefined ? Result.succeed(fields) : Result.fail(new Invalid({ reason, at }))
    })
  )

const parseEdn = ({ at, text }: Entry, checkText: Edn.CheckText | undefined): Result.Result<unknown, Invalid> =>
  // Skip `checkText` for events of the nemesis. They are discarded, so their values cannot collide with a client's.
  Result.mapError(Edn.parse(text, text.includes(":process :nemesis") ? undefined : checkText), ({ offset, reason }) => {
    const linesBefore = text.slice(0, offset).split(/\r\n?|\n/).length - 1
    return new Invalid({
      reason: `not EDN (${reason})`,
      at: linesBefore === 0 ? at : { line: at.line + linesBefore, nth: 1 }
    })
  })

const parseEntry = (
  entry: Entry,
  readNumber: Numbers.ReadNumber,
  checkText?: Edn.CheckText
): Result.Result<unknown, Invalid> => {
  if (Numbers.hasMarker(entry.text)) {
    return Result.fail(
      new Invalid({ reason: "has the noncharacter U+FDD0, which judge reserves; replace it", at: entry.at })
    )
  }
  return /^\{\s*"/.test(entry.text) ? parseJson(entry, readNumber) : parseEdn(entry, checkText)
}

/** Chooses the format by the first operation. */
const detectFormat = (entry: Entry, cluster: Jepsen.Cluster | undefined): Result.Result<Collector, Invalid> =>
  Result.flatMap(parseEntry(entry, Numbers.byValue), (fields) => {
    if (Predicate.isObject(fields) && Native.matches(fields)) return Result.succeed(Native.makeCollector())
    if (Predicate.isObject(fields) && Jepsen.matches(fields)) return Result.succeed(Jepsen.makeCollector(cluster))
    const reason = "not an operation: it has neither invoked, completed and ending, nor type and process"
    return Result.fail(new Invalid({ reason, at: entry.at }))
  })

/** Reads the operations in the bytes of a file. `cluster` names the nodes of a Jepsen history. */
export const read = Effect.fnUntraced(function* (bytes: Stream.Stream<Uint8Array, Invalid>, cluster?: Jepsen.Cluster) {
  const splitter = new Splitter()
  const checkText = Edn.makeTextCheck()
  let collector: Collector | undefined

  const add = (entry: Entry): Result.Result<void, Invalid> => {
    const chosen = collector === undefined ? detectFormat(entry, cluster) : Result.succeed(collector)
    if (Result.isFailure(chosen)) return Result.fail(chosen.failure)
    collector = chosen.success
    return Result.flatMap(parseEntry(entry, collector.readNumber, checkText), (fields) =>
      chosen.success.add(fields, entry.at)
    )
  }

  const push = ({ isBeforeError, text }: Text.Chunk): Invalid | undefined => {
    for (const entry of splitter.push(text)) {
      const added = entry instanceof Invalid ? Result.fail(entry) : add(entry)
      if (Result.isFailure(added)) return added.failure
    }
    const reason = isBeforeError ? "not UTF-8; save the file as UTF-8" : findHeapShortage()
    return reason === undefined ? undefined : splitter.invalidHere(reason)
  }

  // A file that fails before its first operation is probably no history at all.
  const failWith = (error: Invalid | undefined): Effect.Effect<void, Invalid> => {
    if (error === undefined) return Effect.void
    return Effect.fail(collector === undefined ? new Invalid({ ...error, reason: `${error.reason}; ${forms}` }) : error)
  }

  yield* Stream.runForEach(Text.decode(bytes), (chunk) => Effect.suspend(() => failWith(push(chunk))))
  yield* failWith(splitter.end())
  const recording: Recording = collector?.finish() ?? { operations: [], warnings: [] }
  return recording
})
