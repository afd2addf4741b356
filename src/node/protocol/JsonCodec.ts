/**
 * Gives a JSON form to those fields of a message that JSON cannot hold. For example, a `ReadonlySet` becomes an array.
 *
 * `Schema.toCodecJson` knows these forms. But applied to a whole body, it would also change plain fields: it would send
 * an undefined optional field as `null`, refuse an undefined member under `Schema.Unknown`, and accept `"NaN"` as a
 * number. So this module walks the encoded side of a schema's AST, and converts only the nodes that need it. Inside
 * such a node, as for the values of a `ReadonlyMap`, all rules of `Schema.toCodecJson` apply.
 */
import { memoize } from "effect/Function"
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

const convertSignatures = <A extends { readonly type: SchemaAST.AST }>(all: ReadonlyArray<A>): ReadonlyArray<A> =>
  SchemaAST.mapOrSame(all, (signature) => withField(signature, "type", convert(signature.type)))

/** Of a chain of transformations, only the last link leads to the wire. */
const convertLastLink = (encoding: SchemaAST.Encoding): SchemaAST.Encoding => {
  const [first, second, ...rest] = encoding
  const links: SchemaAST.Encoding =
    second === undefined ? [withField(first, "to", convert(first.to))] : [first, ...convertLastLink([second, ...rest])]
  return links.at(-1) === encoding.at(-1) ? encoding : links
}

const convert: (ast: SchemaAST.AST) => SchemaAST.AST = memoize((ast) => {
  if (ast.encoding !== undefined) return withField(ast, "encoding", convertLastLink(ast.encoding))
  if (needsConversion(ast)) return Schema.toCodecJson(Schema.make<Schema.Top>(ast)).ast
  switch (ast._tag) {
    case "Objects": {
      const withProperties = withField(ast, "propertySignatures", convertSignatures(ast.propertySignatures))
      return withField(withProperties, "indexSignatures", convertSignatures(ast.indexSignatures))
    }
    case "Arrays": {
      const withElements = withField(ast, "elements", SchemaAST.mapOrSame(ast.elements, convert))
      return withField(withElements, "rest", SchemaAST.mapOrSame(ast.rest, convert))
    }
    case "Union":
      return withField(ast, "types", SchemaAST.mapOrSame(ast.types, convert))
    case "Suspend":
      // The thunk may name a constant that is not defined yet, or make a new schema at each call. So the walk stops
      // here, and continues only when a value reaches this node.
      return new SchemaAST.Suspend(() => convert(ast.thunk()), ast.annotations, undefined, undefined, ast.context)
    default:
      return ast
  }
})

/** The codec between a body and its JSON form. A schema of plain JSON without `Schema.suspend` is returned as it is. */
export const derive = <Body extends Tagged>(schema: BodySchema<Body>): BodySchema<Body> => {
  const ast = convert(schema.ast)
  return ast === schema.ast ? schema : Schema.make<BodySchema<Body>>(ast)
}
