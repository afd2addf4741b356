/**
 * Gives a JSON form to those fields of a message that JSON cannot hold. For example, a `ReadonlySet` becomes an array.
 *
 * `Schema.toCodecJson` knows these forms. But applied to a whole body, it would also change plain fields: it would send
 * an undefined optional field as `null`, refuse an undefined member under `Schema.Unknown`, and accept `"NaN"` as a
 * number. So this module walks the encoded side of a schema's AST, and converts only the nodes that need it. Inside
 * such a node, as for the values of a `ReadonlyMap`, all rules of `Schema.toCodecJson` apply.
 */
import { memoize } from "effect/Function"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import * as SchemaAST from "effect/SchemaAST"
import type { BodySchema, Tagged } from "./Message.ts"

/** Whether a node's values need a conversion. A declaration without an annotation, such as `instanceOf`, has none. */
const needsConversion = (ast: SchemaAST.AST): boolean => {
  if (ast._tag === "Declaration")
    return (ast.annotations?.["toCodecJson"] ?? ast.annotations?.["toCodec"]) !== undefined
  if (ast._tag === "Literal") return typeof ast.literal === "bigint"
  return ast._tag === "BigInt" || ast._tag === "Symbol" || ast._tag === "UniqueSymbol"
}

/**
 * Copies an object of the AST with one field replaced, or returns the object itself if the field is the same. Effect
 * copies nodes in this way too, but does not export its function.
 */
const withField = <A extends object, Name extends keyof A>(node: A, name: Name, value: A[Name]): A =>
  node[name] === value ? node : Object.assign(Object.create(Object.getPrototypeOf(node)), node, { [name]: value })

type Transform = (ast: SchemaAST.AST) => SchemaAST.AST

const mapSignatures = <A extends { readonly type: SchemaAST.AST }>(all: ReadonlyArray<A>, transform: Transform) =>
  SchemaAST.mapOrSame(all, (signature) => withField(signature, "type", transform(signature.type)))

/** Of a chain of transformations, only the last link leads to the wire. */
const mapLastLink = (encoding: SchemaAST.Encoding, transform: Transform): SchemaAST.Encoding => {
  const [first, second, ...rest] = encoding
  const links: SchemaAST.Encoding =
    second === undefined
      ? [withField(first, "to", transform(first.to))]
      : [first, ...mapLastLink([second, ...rest], transform)]
  return links.at(-1) === encoding.at(-1) ? encoding : links
}

/**
 * The thunk may name a constant that is not defined yet, or make a new schema at each call. So a walk stops here, and
 * continues only when a value reaches this node.
 */
const mapSuspended = (ast: SchemaAST.Suspend, transform: Transform): SchemaAST.AST =>
  new SchemaAST.Suspend(() => transform(ast.thunk()), ast.annotations, undefined, undefined, ast.context)

const isDefined = Schema.makeFilter((value: unknown) => value !== undefined, {
  message: "JSON cannot hold undefined, and this field is required; send null, or declare it with Schema.optional"
})

/**
 * Makes a required field refuse `undefined` where `Schema.Unknown` would allow it. The field would be left out, and the
 * receiver would refuse the message.
 */
const requireValue: Transform = (ast) => {
  if (ast.encoding !== undefined) return withField(ast, "encoding", mapLastLink(ast.encoding, requireValue))
  if (SchemaAST.isOptional(ast)) return ast
  if (ast._tag === "Unknown" || ast._tag === "Any") {
    const schema = Schema.make<Schema.Top>(ast)
    // A refinement such as `Value` already refuses `undefined`, and so does one that throws on it.
    return Result.getOrElse(
      Result.try(() => Schema.is(schema)(undefined)),
      () => false
    )
      ? schema.check(isDefined).ast
      : ast
  }
  if (ast._tag === "Union") return withField(ast, "types", SchemaAST.mapOrSame(ast.types, requireValue))
  return ast._tag === "Suspend" ? mapSuspended(ast, requireValue) : ast
}

const convert: Transform = memoize((ast) => {
  if (ast.encoding !== undefined) return withField(ast, "encoding", mapLastLink(ast.encoding, convert))
  if (needsConversion(ast)) return Schema.toCodecJson(Schema.make<Schema.Top>(ast)).ast
  switch (ast._tag) {
    case "Objects": {
      const fields = mapSignatures(ast.propertySignatures, (type) => requireValue(convert(type)))
      const withFields = withField(ast, "propertySignatures", fields)
      return withField(withFields, "indexSignatures", mapSignatures(ast.indexSignatures, convert))
    }
    case "Arrays": {
      const withElements = withField(ast, "elements", SchemaAST.mapOrSame(ast.elements, convert))
      return withField(withElements, "rest", SchemaAST.mapOrSame(ast.rest, convert))
    }
    case "Union":
      return withField(ast, "types", SchemaAST.mapOrSame(ast.types, convert))
    case "Suspend":
      return mapSuspended(ast, convert)
    default:
      return ast
  }
})

/** The codec between a body and its JSON form. A schema that needs no change is returned as it is. */
export const derive = <Body extends Tagged>(schema: BodySchema<Body>): BodySchema<Body> => {
  const ast = convert(schema.ast)
  return ast === schema.ast ? schema : Schema.make<BodySchema<Body>>(ast)
}
