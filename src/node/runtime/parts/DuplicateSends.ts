/**
 * Warns if a handler's `sends` has several schemas for one type, and the last lacks a field of an earlier one. The last
 * schema encodes every body of that type, and silently drops the fields that it lacks. A union of the schemas would not
 * help: its first match would drop fields too. A value of the wrong type needs no warning: encoding it is a defect.
 */
import * as Effect from "effect/Effect"
import type * as SchemaAST from "effect/SchemaAST"
import { type MessageSchema, typeOf } from "../../protocol/Message.ts"
import * as SetupLog from "../diagnostics/SetupLog.ts"

/** A field of a struct. The index signature of a record has no name, and matches every field. */
interface Field {
  readonly name?: PropertyKey
  readonly type: SchemaAST.AST
}

/**
 * The fields of a struct, or of the structs in an array or in a declaration such as a class or a Set. A union has the
 * fields of all its members. A `Schema.suspend` has none, because it may be recursive.
 */
const fieldsOf = (ast: SchemaAST.AST): ReadonlyArray<Field> => {
  if (ast._tag === "Objects") return [...ast.propertySignatures, ...ast.indexSignatures]
  if (ast._tag === "Union") return ast.types.flatMap(fieldsOf)
  if (ast._tag === "Arrays") return [...ast.elements, ...ast.rest].flatMap(fieldsOf)
  return ast._tag === "Declaration" ? ast.typeParameters.flatMap(fieldsOf) : []
}

/** Whether `last` drops a field of `earlier`, at any depth. A schema without fields, such as `Unknown`, drops none. */
const dropsField = (last: SchemaAST.AST, earlier: SchemaAST.AST): boolean => {
  const kept = last === earlier ? [] : fieldsOf(last)
  const isKept = (field: Field): boolean =>
    kept.some(({ name = field.name, type }) => name === field.name && !dropsField(type, field.type))
  return kept.length > 0 && !fieldsOf(earlier).every(isKept)
}

/** Logs a warning for each type that loses a field in the `sends` of the handler of `requestType`. */
export const warn = Effect.fnUntraced(function* (
  requestType: string,
  sends: ReadonlyArray<MessageSchema>
): Effect.fn.Return<void> {
  const conflicting = sends.filter((schema) => {
    const last = sends.findLast((other) => typeOf(other) === typeOf(schema)) ?? schema
    return dropsField(last.ast, schema.ast)
  })
  for (const type of new Set(conflicting.map(typeOf))) {
    yield* SetupLog.warn(
      `the handler of ${requestType} has different schemas for "${type}" in \`sends\`. Only the last one is used, ` +
        "and fields that it lacks are not sent: use one schema with optional fields (Schema.optionalKey)"
    )
  }
})
