/**
 * The format of `operations.jsonl`: one object for each operation, with its request and its reply.
 */
import * as Predicate from "effect/Predicate"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import * as Issue from "../../node/protocol/Issue.ts"
import { codeInReason, operationCauses } from "../history/OperationCause.ts"
import type { Saved } from "../workload/Workload.ts"
import { clientOf, type Collector, Process, type Recorded, Time } from "./Format.ts"
import { Invalid } from "./Invalid.ts"
import * as Numbers from "../history/Numbers.ts"

const Fields = Schema.Record(Schema.String, Schema.Unknown)

const Line = Schema.Struct({
  client: Schema.optionalKey(Schema.String),
  process: Schema.optionalKey(Process),
  node: Schema.optionalKey(Schema.String),
  f: Schema.String,
  request: Schema.optionalKey(Fields),
  final: Schema.optionalKey(Schema.Boolean),
  invoked: Time,
  completed: Time,
  ending: Schema.Literals(["ok", "fail", "info"]),
  reply: Schema.optionalKey(Schema.NullOr(Fields)),
  reason: Schema.optionalKey(Schema.String),
  /** Other programs may use a field of this name for something else, so an unknown value is ignored. */
  cause: Schema.optionalKey(Schema.Unknown)
})

const decodeLine = Schema.decodeUnknownResult(Line)

/** Whether an object is meant to be in this format. */
export const matches = (fields: object): boolean => ["invoked", "completed", "ending"].some((name) => name in fields)

/** Decodes an operation, or returns why it is invalid. */
export const decode = (fields: unknown, readTime = Numbers.makeTimeReader()): Result.Result<Saved, string> => {
  const decoded = decodeLine(fields)
  if (Result.isFailure(decoded)) return Result.fail(Issue.format(decoded.failure.issue))
  const line = decoded.success
  const invoked = readTime(line.invoked)
  const completed = readTime(line.completed)
  if (completed < invoked) {
    const [end, start] = [line.completed, line.invoked].map((time) => Numbers.digitsOf(String(time)))
    return Result.fail(
      `completed (${end}) is before invoked (${start}); give the time at which the operation ended, not its duration`
    )
  }
  const client = line.client ?? clientOf(line.process ?? 0)
  const text = line.reply?.["text"]
  return Result.succeed({
    client,
    node: line.node || client,
    final: line.final ?? false,
    invoked,
    completed,
    request: { type: line.f, ...line.request },
    ending: line.ending,
    reply: line.reply ?? undefined,
    reason: line.reason ?? (Predicate.isString(text) ? text : undefined),
    cause: operationCauses.find((known) => known === line.cause)
  })
}

/**
 * The code of an operation's error. Before 0.13.0, a run saved `errorCode` only if it was aborted, so the code is often
 * known only for an error without a text.
 */
const errorCodeOf = (fields: unknown, { reason = "", reply }: Saved): Recorded["error"] => {
  const saved = Predicate.hasProperty(fields, "errorCode") ? fields.errorCode : undefined
  return [reply?.["code"], saved].find(Predicate.isNumber) ?? (saved === null ? null : codeInReason(reason))
}

/** Makes a collector for one file. */
export const makeCollector = (): Collector => {
  const operations: Array<Recorded> = []
  const readTime = Numbers.makeTimeReader()
  return {
    readNumber: Numbers.byValue,
    add: (fields, at) => {
      const saved = decode(fields, readTime)
      if (Result.isFailure(saved)) return Result.fail(new Invalid({ reason: saved.failure, at }))
      operations.push({ at, error: errorCodeOf(fields, saved.success), toSaved: () => saved })
      return Result.void
    },
    finish: () => ({ operations, warnings: [] })
  }
}
