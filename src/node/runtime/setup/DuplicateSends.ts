/**
 * Refuses a handler whose `sends` has several schemas for one type, if the last lacks a field of an earlier one. The
 * last schema encodes every body of that type, and would silently drop the fields that it lacks. A union of the schemas
 * would not help: its first match would drop fields too. A value of the wrong type needs no check: encoding it is a
 * defect.
 */
import * as Effect from "effect/Effect"
import type * as SchemaAST from "effect/SchemaAST"
import { type MessageSchema, typeOf } from "../../protocol/Message.ts"
import { refuse } from "../diagnostics/InvalidSetup.ts"

/** A field of a struct. The index signature of a record has no name, and matches every field. */
interface Field {
  readonly name?: PropertyKey
  readonly type: SchemaAST.AST
}

/** How many levels of fields are compared. A recursive schema has no last level. */
const maxDepth = 8

/**
 * The fields of a struct, or of the structs in an array or in a declaration such as a class or a Set. A union has the
 * fields of all its members. `isSuspended` ends a recursion that passes through no struct.
 */
const fieldsOf = (ast: SchemaAST.AST, isSuspended = false): ReadonlyArray<Field> => {
  const inAll = (members: ReadonlyArray<SchemaAST.AST>) => members.flatMap((member) => fieldsOf(member, isSuspended))
  if (ast._tag === "Objects") return [...ast.propertySignatures, ...ast.indexSignatures]
  if (ast._tag === "Union") return inAll(ast.types)
  if (ast._tag === "Arrays") return inAll([...ast.elements, ...ast.rest])
  if (ast._tag === "Suspend") return isSuspended ? [] : fieldsOf(ast.thunk(), true)
  return ast._tag === "Declaration" ? inAll(ast.typeParameters) : []
}

/**
 * Whether `last` drops a field of `earlier`, or a nested field. A schema without fields, such as `Unknown`, drops none.
 */
const dropsField = (last: SchemaAST.AST, earlier: SchemaAST.AST, depth = 0): boolean => {
  const kept = last === earlier || depth === maxDepth ? [] : fieldsOf(last)
  const isKept = (field: Field): boolean =>
    kept.some(({ name = field.name, type }) => name === field.name && !dropsField(type, field.type, depth + 1))
  return kept.length > 0 && !fieldsOf(earlier).every(isKept)
}

/** Dies if a type loses a field in the `sends` of the handler with this name. */
export const check = (name: string, sends: ReadonlyArray<MessageSchema>): Effect.Effect<void> => {
  const lastOfType = new Map(sends.map((schema) => [typeOf(schema), schema]))
  const losing = sends.find((schema) => dropsField((lastOfType.get(typeOf(schema)) ?? schema).ast, schema.ast))
  return losing === undefined
    ? Effect.void
    : refuse(
        `the ${name} has different schemas for "${typeOf(losing)}" in \`sends\`. Only the last one would be used, and ` +
          "fields that it lacks would not be sent: use one schema with optional fields (Schema.optionalKey)"
      )
}
