/**
 * What a message is: an envelope with the names of its sender and its receiver, and a body that is one member of a
 * union tagged by `type`.
 *
 * {@link body} makes the schema of one member, for the messages of this package and for those that users add.
 * {@link union} makes the tagged union of several such schemas. The ids of messages (`msg_id`, `in_reply_to`) are not
 * part of a body's schema: `Wire` reads them from a line and the node adds them to what it sends.
 *
 * @module
 * @since 0.1.0
 */
import * as Schema from "effect/Schema"

/**
 * The name of a node (`n1`), a client (`c7`) or a service (`seq-kv`). Never empty.
 *
 * @category schemas
 * @since 0.1.0
 */
export const NodeId = Schema.NonEmptyString
/**
 * The name of a node (`n1`), a client (`c7`) or a service (`seq-kv`).
 *
 * @category models
 * @since 0.1.0
 */
export type NodeId = typeof NodeId.Type

/**
 * Identifies one message of its sender; a safe integer.
 *
 * @category schemas
 * @since 0.1.0
 */
export const MessageId = Schema.Int
/**
 * Identifies one message of its sender.
 *
 * @category models
 * @since 0.1.0
 */
export type MessageId = typeof MessageId.Type

/**
 * A member of a union tagged by `type`.
 *
 * @category models
 * @since 0.1.0
 */
export interface Tagged {
  readonly type: string
}

/**
 * The schema of a body of this type, with these fields besides `type`.
 *
 * @category constructors
 * @since 0.1.0
 */
export const body = <const Type extends string, Fields extends Schema.Struct.Fields>(type: Type, fields: Fields) =>
  Schema.Struct({ type: Schema.tag(type), ...fields })

/**
 * A body in its wire form.
 *
 * @category models
 * @since 0.1.0
 */
export interface WireBody extends Tagged {
  readonly [name: string]: unknown
}

/**
 * The schema of one body. It may transform the wire form to another form with the same `type`.
 *
 * @category models
 * @since 0.1.0
 */
export type BodySchema<Body extends Tagged = Tagged> = Schema.Codec<Body, WireBody>

/**
 * The schema of one body, as {@link body} makes it. Unlike with a `BodySchema`, {@link typeOf} can read its `type`.
 *
 * @category models
 * @since 0.1.0
 */
export interface MessageSchema<Body extends Tagged = Tagged> extends BodySchema<Body> {
  readonly fields: { readonly type: { readonly schema: { readonly literal: string } } }
}

/**
 * The value of the `type` field in the bodies that a schema describes, such as `"echo"`.
 *
 * @category getters
 * @since 0.1.0
 */
export const typeOf = ({ fields }: MessageSchema): string => fields.type.schema.literal

/**
 * A union of bodies, each with a different `type`. `cases` has the schema of each type.
 *
 * @category models
 * @since 0.1.0
 */
export interface Bodies<Body extends Tagged = Tagged> extends BodySchema<Body> {
  readonly cases: { readonly [Type in Body["type"]]: BodySchema }
}

/** One function for each type of body. */
type MatchCases<Body extends Tagged, Result> = {
  readonly [Type in Body["type"]]: (body: Extract<Body, { readonly type: Type }>) => Result
}

/**
 * A `match` whose cases all return the type that its context expects. With Effect's own signature, a case that returns
 * `[state, outputs]` has no context, and so would be an array instead of a pair.
 *
 * `Result` carries the context to the cases. Without a context it is only their common supertype, so `Cases` keeps what
 * each of them returns.
 *
 * @category models
 * @since 0.13.0
 */
export interface Matching<Body extends Tagged> {
  readonly match: <Result, Cases extends MatchCases<Body, Result> = MatchCases<Body, Result>>(
    body: Body,
    cases: Cases & MatchCases<Body, Result>
  ) => ReturnType<Cases[Body["type"]]> & Result
}

/**
 * A union of bodies, tagged by `type`.
 *
 * @example
 * ```ts
 * import * as assert from "node:assert/strict"
 * import * as Schema from "effect/Schema"
 * import { Message } from "maelstrom-gossip"
 *
 * const Request = Message.union(Message.body("add", { delta: Schema.Int }), Message.body("read", {}))
 *
 * // Does not compile if a type is missing.
 * const next = (sum: number, request: typeof Request.Type) =>
 *   Request.match(request, { add: ({ delta }) => sum + delta, read: () => sum })
 *
 * assert.equal(next(40, { type: "add", delta: 2 }), 42)
 * ```
 *
 * @category constructors
 * @since 0.1.0
 */
export const union = <const Members extends ReadonlyArray<BodySchema>>(...members: Members) => {
  const tagged = Schema.Union(members).pipe(Schema.toTaggedUnion("type"))
  // The compiler cannot relate the two signatures while the members are generic.
  return tagged as Matching<Members[number]["Type"]> & typeof tagged
}

/**
 * The first message to a node. It tells the node its own name, and the names of all nodes.
 *
 * @category schemas
 * @since 0.1.0
 */
export const Init = body("init", { node_id: NodeId, node_ids: Schema.Array(NodeId) })
/**
 * The answer to `init`.
 *
 * @category schemas
 * @since 0.1.0
 */
export const InitOk = body("init_ok", {})

/**
 * Maelstrom's error codes. Codes of 1000 and above are free for users.
 *
 * @category constants
 * @since 0.1.0
 */
export const ErrorCode = {
  timeout: 0,
  nodeNotFound: 1,
  notSupported: 10,
  temporarilyUnavailable: 11,
  malformedRequest: 12,
  crash: 13,
  abort: 14,
  keyDoesNotExist: 20,
  keyAlreadyExists: 21,
  preconditionFailed: 22,
  txnConflict: 30
} as const

/**
 * Whether an error code is definite: the request certainly did not take effect. Codes that are not listed are
 * indefinite.
 *
 * @category constants
 * @since 0.1.0
 */
export const isDefinite = {
  [ErrorCode.timeout]: false,
  [ErrorCode.nodeNotFound]: true,
  [ErrorCode.notSupported]: true,
  [ErrorCode.temporarilyUnavailable]: true,
  [ErrorCode.malformedRequest]: true,
  [ErrorCode.crash]: false,
  [ErrorCode.abort]: true,
  [ErrorCode.keyDoesNotExist]: true,
  [ErrorCode.keyAlreadyExists]: true,
  [ErrorCode.preconditionFailed]: true,
  [ErrorCode.txnConflict]: true
} as const

/**
 * The error reply to a request.
 *
 * @category schemas
 * @since 0.1.0
 */
export const ErrorReply = body("error", { code: Schema.Int, text: Schema.String })
