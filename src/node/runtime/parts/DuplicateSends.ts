/**
 * Warns if a handler's `sends` has different schemas for one type. The last of them encodes every body of that type,
 * and drops the fields that it lacks. A union of the schemas would not help: its first match would drop fields too.
 */
import * as Effect from "effect/Effect"
import * as Predicate from "effect/Predicate"
import * as Result from "effect/Result"
import * as SchemaAST from "effect/SchemaAST"
import { type MessageSchema, typeOf } from "../../protocol/Message.ts"
import * as SetupLog from "./SetupLog.ts"

/** Of the annotations, only `representation` matters: it tells a Date from a URL, for example. */
const replacer = (key: string, value: unknown): unknown => {
  if (key === "annotations" && Predicate.isObject(value)) return value["representation"]
  return Predicate.isBigInt(value) ? `${value}n` : value
}

/**
 * Prints a field's AST for a comparison. JSON omits the AST's closures, which differ even if the same schema is written
 * twice. Undefined if the AST holds a cyclic value.
 */
const print = (field: SchemaAST.PropertySignature): string | undefined =>
  Result.getOrUndefined(Result.try(() => JSON.stringify(field, replacer)))

const fieldsOf = ({ ast }: MessageSchema): ReadonlyArray<SchemaAST.PropertySignature> => {
  // A `Schema.Class` has its fields in its type parameter.
  const struct = ast._tag === "Declaration" ? ast.typeParameters[0] : ast
  return struct?._tag === "Objects" ? struct.propertySignatures : []
}

/** Whether `last` has all fields of `earlier`, and adds only optional fields. */
const covers = (last: MessageSchema, earlier: MessageSchema): boolean => {
  const missing = new Set(fieldsOf(earlier).map(print))
  for (const field of fieldsOf(last)) {
    const isShared = missing.delete(print(field))
    if (!isShared && !SchemaAST.isOptional(field.type)) return false
  }
  return missing.size === 0
}

/** Logs a warning for each type that has different schemas in the `sends` of the handler of `requestType`. */
export const warn = Effect.fnUntraced(function* (
  requestType: string,
  sends: ReadonlyArray<MessageSchema>
): Effect.fn.Return<void> {
  const conflicting = sends.filter((schema) => {
    const last = sends.findLast((other) => typeOf(other) === typeOf(schema)) ?? schema
    return last !== schema && !covers(last, schema)
  })
  for (const type of new Set(conflicting.map(typeOf))) {
    yield* SetupLog.warn(
      `the handler of ${requestType} has different schemas for "${type}" in \`sends\`. Only the last one is used, ` +
        "and fields that it lacks are not sent: use one schema with optional fields (Schema.optionalKey)"
    )
  }
})
