/**
 * The one place that chooses which schemas are JIT-compiled.
 *
 * Effect can compile a schema to a function on first use. Compiling takes time, so it is worthwhile only for schemas
 * that run for every message. Where the runtime forbids compiling (no `new Function`), Effect interprets the schema as
 * usual. The compiled function is cached on the schema, so all nodes of a process share it.
 */
import { memoize } from "effect/Function"
import * as Predicate from "effect/Predicate"
import * as Schema from "effect/Schema"
import type * as SchemaAST from "effect/SchemaAST"
import * as SchemaIssue from "effect/SchemaIssue"
import * as SchemaParser from "effect/SchemaParser"
import * as SchemaJITCompiler from "effect/schema/SchemaJITCompiler"
import * as JsonCodec from "./JsonCodec.ts"
import { type BodySchema, Init, type Tagged, type WireBody } from "./Message.ts"
import * as SchemaDefect from "./SchemaDefect.ts"

const enable = <S extends Schema.Constraint>(schema: S): S => {
  SchemaJITCompiler.enable(schema.ast)
  return schema
}

/** {@link Schema.is}, compiled. */
export const is = <S extends Schema.Constraint>(schema: S) => Schema.is(enable(schema))

/** A body did not match its schema. */
export class DecodeFailure {
  readonly issue: SchemaIssue.Issue
  constructor(issue: SchemaIssue.Issue) {
    this.issue = issue
  }
}

/**
 * Converts the exception of a decoder to a {@link DecodeFailure}, and rethrows any other exception. This module uses
 * Effect's throwing decoder because it allocates least, and so is the fastest for valid messages.
 */
const toFailure = (thrown: unknown): DecodeFailure => {
  if (Predicate.isError(thrown) && SchemaIssue.isIssue(thrown.cause)) return new DecodeFailure(thrown.cause)
  throw SchemaDefect.unwrap(thrown)
}

const toDecoder = <Body>(schema: Schema.Decoder<Body>, options?: SchemaAST.ParseOptions) => {
  const decodeBody = SchemaParser.decodeUnknownSync(schema, options)
  return (input: unknown): Body | DecodeFailure => {
    try {
      return decodeBody(input)
    } catch (thrown) {
      return toFailure(thrown)
    }
  }
}

/** Makes a decoder for one body. It is compiled unless the schema has a transformation. */
export const decode = <Body extends Tagged>(schema: BodySchema<Body>, options?: SchemaAST.ParseOptions) =>
  toDecoder(enable(JsonCodec.derive(schema)), options)

/**
 * Makes the decoder for a union of schemas. Each member is compiled when the first message of its type arrives, so that
 * no message waits while the schemas of other types are compiled. `init` arrives only once, so its schema is not
 * compiled.
 */
const makeDecoder = (members: ReadonlyArray<BodySchema>) =>
  toDecoder<Tagged>(
    Schema.Union(members.map((member) => (member === Init ? member : enable(JsonCodec.derive(member)))))
  )

/**
 * A node of the trie that memoizes decoders. It holds a list of schemas and the decoder for their union. Its children
 * are the lists that have one more schema.
 */
class DecoderCache {
  readonly #members: ReadonlyArray<BodySchema>
  #decode: ReturnType<typeof makeDecoder> | undefined

  constructor(members: ReadonlyArray<BodySchema>) {
    this.#members = members
  }

  get decode() {
    return (this.#decode ??= makeDecoder(this.#members))
  }

  readonly with = memoize((member: BodySchema): DecoderCache => new DecoderCache([...this.#members, member]))
}

const rootCache = new DecoderCache([])

/** The decoder for the union of these schemas, memoized by the list. */
export const decodeUnion = (members: ReadonlyArray<BodySchema>) =>
  members.reduce((found, member) => found.with(member), rootCache).decode

type Encoder = (body: unknown) => WireBody

/** Like {@link encode}, for a body that stays in this process: a field such as a Set is not converted to JSON. */
export const encodeLocal: (schema: BodySchema) => Encoder = memoize((schema) => {
  enable(Schema.flip(schema))
  return SchemaDefect.unwrapping(Schema.encodeUnknownSync(schema))
})

/** The encoder of a body, compiled and memoized by its schema. It throws if the body does not fit its schema. */
export const encode: (schema: BodySchema) => Encoder = memoize((schema) => encodeLocal(JsonCodec.derive(schema)))

/** Looks up the schema of an outgoing body. It throws if `sends` has no schema of the body's type. */
export const schemaOf = (sends: { readonly [type: string]: BodySchema }, { type }: Tagged): BodySchema => {
  const schema = Object.hasOwn(sends, type) ? sends[type] : undefined
  if (schema === undefined) throw new Error(`a body of type "${type}" is not declared in \`sends\``)
  return schema
}
