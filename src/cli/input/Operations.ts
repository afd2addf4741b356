/**
 * Reads a history from a file: the `operations.jsonl` that `simulate --out` writes, or a history from Jepsen, where a
 * client is called `process`. Either may be gzipped.
 */
import * as Zlib from "node:zlib"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Predicate from "effect/Predicate"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import * as Issue from "../../protocol/Issue.ts"
import * as Lines from "../../protocol/Lines.ts"
import type { Operation } from "../../harness/history/History.ts"
import type { Saved, Workload } from "../../harness/workload/Workload.ts"
import * as Process from "../Process.ts"

const Fields = Schema.Record(Schema.String, Schema.Unknown)

const Line = Schema.Struct({
  client: Schema.optionalKey(Schema.String),
  process: Schema.optionalKey(Schema.Int),
  node: Schema.optionalKey(Schema.String),
  f: Schema.String,
  request: Schema.optionalKey(Fields),
  final: Schema.optionalKey(Schema.Boolean),
  invoked: Schema.Finite,
  completed: Schema.Finite,
  ending: Schema.Literals(["ok", "fail", "info"]),
  reply: Schema.optionalKey(Schema.NullOr(Fields)),
  reason: Schema.optionalKey(Schema.String)
})

const decodeLine = Schema.decodeUnknownResult(Line)

const toSaved = ({
  client,
  completed,
  ending,
  f,
  final = false,
  invoked,
  node = "",
  process,
  reason,
  reply,
  request
}: typeof Line.Type): Saved => {
  const text = reply?.["text"]
  return {
    client: client ?? `c${process ?? 0}`,
    node,
    final,
    invoked,
    completed,
    request: { type: f, ...request },
    ending,
    reply: reply ?? undefined,
    reason: reason ?? (Predicate.isString(text) ? text : undefined)
  }
}

/** Parses a line as an operation of the workload, or returns why it is invalid. */
const restore = <Op extends Operation>(
  line: Lines.Line,
  workload: Pick<Workload<Op>, "restore">
): Result.Result<Op, string> => {
  if (!Predicate.isString(line)) return Result.fail(line.reason)
  const parsed = Result.try({ try: (): unknown => JSON.parse(line), catch: (error) => `not JSON (${String(error)})` })
  return parsed.pipe(
    Result.flatMap((value) => Result.mapError(decodeLine(value), ({ issue }) => Issue.format(issue))),
    Result.flatMap((decoded) => workload.restore?.(toSaved(decoded)) ?? Result.fail("this workload restores nothing"))
  )
}

const unreadable = (path: string, reason: string) => new Process.UsageError({ message: `${path}: ${reason}` })

const isGzipped = ([first, second]: Uint8Array): boolean => first === 0x1f && second === 0x8b

const readBytes = Effect.fnUntraced(function* (path: string) {
  const bytes = yield* FileSystem.FileSystem.use((fs) => fs.readFile(path)).pipe(
    Effect.mapError(({ reason }) =>
      unreadable(path, Predicate.isError(reason.cause) ? reason.cause.message : reason.message)
    )
  )
  if (!isGzipped(bytes)) return bytes
  return yield* Effect.try({
    try: () => Zlib.gunzipSync(bytes),
    catch: (error) => unreadable(path, `cannot be decompressed (${String(error)})`)
  })
})

/** Parses the operations in a file's bytes, sorted by invocation time. An error names the invalid line. */
export const parse = <Op extends Operation>(
  bytes: Uint8Array,
  workload: Pick<Workload<Op>, "restore">
): Result.Result<ReadonlyArray<Op>, string> => {
  const operations: Array<Op> = []
  for (const [index, line] of Lines.all(bytes).entries()) {
    if (Predicate.isString(line) && line.trim() === "") continue
    const restored = restore(line, workload)
    if (Result.isFailure(restored)) return Result.fail(`line ${index + 1}: ${restored.failure}`)
    operations.push(restored.success)
  }
  if (operations.length === 0) return Result.fail("holds no operations")
  return Result.succeed(operations.toSorted((a, b) => a.invoked - b.invoked))
}

/** Reads the operations of a workload from a file. */
export const read = Effect.fnUntraced(function* <Op extends Operation>(
  path: string,
  workload: Pick<Workload<Op>, "restore">
) {
  const parsed = parse(yield* readBytes(path), workload)
  return yield* Effect.mapError(Effect.fromResult(parsed), (reason) => unreadable(path, reason))
})
