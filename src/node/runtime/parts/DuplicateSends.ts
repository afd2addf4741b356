/**
 * Warns if a handler's `sends` has different schemas for one type. The last of them encodes every body of that type,
 * and drops the fields that it lacks. A union of the schemas would not help: its first match would drop fields too.
 */
import * as Effect from "effect/Effect"
import * as Equal from "effect/Equal"
import * as Predicate from "effect/Predicate"
import * as Record from "effect/Record"
import * as Result from "effect/Result"
import { type MessageSchema, typeOf } from "../../protocol/Message.ts"
import * as SetupLog from "./SetupLog.ts"

const printBigInt = (_key: string, value: unknown): unknown => (Predicate.isBigInt(value) ? `${value}n` : value)

/**
 * The AST of each field as JSON. JSON omits the AST's closures, which differ even if the same schema is written twice.
 * Undefined if an annotation is cyclic.
 */
const printFields = ({ ast }: MessageSchema): Record<string, string> | undefined =>
  Result.getOrUndefined(
    Result.try(() =>
      Record.fromIterableWith(ast._tag === "Objects" ? ast.propertySignatures : [], ({ name, type }) => [
        String(name),
        JSON.stringify(type, printBigInt)
      ])
    )
  )

const areInConflict = (a: MessageSchema, b: MessageSchema): boolean =>
  a !== b && typeOf(a) === typeOf(b) && !Equal.equals(printFields(a), printFields(b))

/** Logs a warning for each type that has different schemas in the `sends` of the handler of `requestType`. */
export const warn = Effect.fnUntraced(function* (
  requestType: string,
  sends: ReadonlyArray<MessageSchema>
): Effect.fn.Return<void> {
  const conflicting = sends.filter((schema) => sends.some((other) => areInConflict(schema, other)))
  for (const type of new Set(conflicting.map(typeOf))) {
    yield* SetupLog.warn(
      `the handler of ${requestType} has different schemas for "${type}" in \`sends\`. Only the last one is used, ` +
        "and fields that it lacks are not sent: use one schema with optional fields (Schema.optionalKey)"
    )
  }
})
