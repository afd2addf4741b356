/**
 * The wire format: one line of text ↔ one message.
 *
 * {@link reader} parses a line as JSON and decodes it with one schema, whose body is the union of all requests. It
 * returns {@link Received}, or another {@link Reading} if the line is not a valid request. {@link encoder} and
 * {@link printer} do the reverse: a body is encoded with the schema of its type, and a message is printed in the key
 * order of Maelstrom's own nodes.
 *
 * @module
 * @since 0.1.0
 */
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import { minCallId } from "./CallIds.ts"
import * as Compiled from "./Compiled.ts"
import * as Issue from "./Issue.ts"
import { assertJson } from "./JsonCheck.ts"
import * as JsonParse from "./JsonParse.ts"
import { print, printOpen } from "./JsonText.ts"
import { type Line, Unreadable } from "./Lines.ts"
import { findFlaw } from "./Literals.ts"
import { type BodySchema, ErrorCode, type MessageId, NodeId, type Tagged, type WireBody } from "./Message.ts"

/**
 * Who sent a message to whom, and how a reply refers to it.
 *
 * @category models
 * @since 0.1.0
 */
export interface Header {
  readonly from: NodeId
  readonly to: NodeId
  /** The message's `msg_id`; undefined if its sender wants no reply. */
  readonly id: MessageId | undefined
  /** Whether the message is itself a reply. A reply is never answered with an error. */
  readonly isReply: boolean
  /**
   * The time after which a reply is no longer sent, in ms of `Env.now`. The node computes it from `Node.LatestReply`.
   * Default: no deadline.
   */
  readonly replyBy?: number
}

/**
 * A message that was read from a line.
 *
 * @category models
 * @since 0.1.0
 */
export interface Received<Message> extends Header {
  readonly _tag: "Received"
  readonly message: Message
}

/**
 * A message that this node cannot handle, because its type is unknown or its body is malformed. Its sender gets an
 * error, if it wants a reply.
 *
 * @category models
 * @since 0.1.0
 */
export class Refused implements Header {
  readonly _tag = "Refused"
  readonly from: NodeId
  readonly to: NodeId
  readonly id: MessageId | undefined
  readonly isReply: boolean
  /** The body's `type`; undefined if it is missing or not a string. */
  readonly type: string | undefined
  /** One of `Message.ErrorCode`. */
  readonly code: number
  /** What is wrong with the message. The text begins with the message's type or the faulty field. */
  readonly text: string
  /**
   * If `code` is 10: the body, for which the node has no schema.
   *
   * @since 0.8.8
   */
  readonly body?: RawBody | undefined
  /**
   * If `code` is 13: the exception that the message's schema has thrown.
   *
   * @since 0.8.8
   */
  readonly thrown?: unknown
  constructor(
    { from, id, isReply, to }: Header,
    type: string | undefined,
    code: number,
    text: string,
    { body, thrown }: Pick<Refused, "body" | "thrown"> = {}
  ) {
    this.from = from
    this.to = to
    this.id = id
    this.isReply = isReply
    this.type = type
    this.code = code
    this.text = text
    this.body = body
    this.thrown = thrown
  }
}

/**
 * An outgoing message.
 *
 * @category models
 * @since 0.1.0
 */
export interface Outgoing {
  readonly src: NodeId
  readonly dest: NodeId
  readonly body: WireBody
  /** The `msg_id` of the request that this replies to, if it is a reply. */
  readonly in_reply_to: MessageId | undefined
  readonly msg_id: MessageId
}

/**
 * A body that has not been checked with the schema of its type.
 *
 * @category models
 * @since 0.1.0
 */
export type RawBody = { readonly [name: string]: unknown }

const isRawBody = (u: unknown): u is RawBody => typeof u === "object" && u !== null && !Array.isArray(u)

/**
 * A message whose body is any object.
 *
 * @category schemas
 * @since 0.1.0
 */
export const Envelope = Schema.Struct({
  src: NodeId,
  dest: NodeId,
  body: Schema.Unknown.pipe(Schema.refine(isRawBody, { expected: "object" }))
})
/**
 * A message whose body is any object.
 *
 * @category models
 * @since 0.1.0
 */
export type Envelope = typeof Envelope.Type

const isName = (u: unknown): u is NodeId => typeof u === "string" && u !== ""

/**
 * Whether parsed JSON is an {@link Envelope}. The check is written by hand, because running the schema would take as
 * long as decoding the body.
 */
const isEnvelope = (json: unknown): json is Envelope =>
  isRawBody(json) && isRawBody(json["body"]) && isName(json["src"]) && isName(json["dest"])

const decodeEnvelope = Schema.decodeUnknownResult(Envelope)

/** Describes why JSON is not an {@link Envelope}. */
const describeBadEnvelope = (json: unknown): string =>
  Result.match(decodeEnvelope(json), { onFailure: ({ issue }) => Issue.format(issue), onSuccess: () => "" })

/** Parses a line as an envelope, without checking its body. */
const parseEnvelope = (line: string): Envelope | Unreadable => {
  try {
    const json: unknown = JsonParse.parse(line)
    return isEnvelope(json) ? json : new Unreadable(`not an envelope: ${describeBadEnvelope(json)}`)
  } catch (thrown) {
    return new Unreadable(line.trim() === "" ? "" : `not JSON: ${thrown instanceof Error ? thrown.message : thrown}`)
  }
}

/**
 * Parses a line as an envelope, without checking its body.
 *
 * @category decoding
 * @since 0.1.0
 */
export const envelope = (line: string): Result.Result<Envelope, Unreadable> => {
  const message = parseEnvelope(line)
  return message instanceof Unreadable ? Result.fail(message) : Result.succeed(message)
}

/**
 * Makes the refusal of a message. `issue` says what is wrong with the body. It is used only if the node knows the
 * message's type.
 */
const refuse = (header: Header, body: RawBody, isKnown: (type: string) => boolean, issue: string): Refused => {
  const { type } = body
  if (typeof type !== "string") {
    return new Refused(header, undefined, ErrorCode.malformedRequest, "type: is required and must be a string")
  }
  if (!isKnown(type)) {
    const text = `${type}: this node does not support messages of this type`
    return new Refused(header, type, ErrorCode.notSupported, text, { body })
  }
  return new Refused(header, type, ErrorCode.malformedRequest, `${type}: ${issue}`)
}

/**
 * The reply to a call (an RPC) that this node has made. Its body has not been checked with a schema.
 *
 * @category models
 * @since 0.1.0
 */
export interface Answer {
  readonly _tag: "Answer"
  readonly from: NodeId
  readonly to: NodeId
  /** The `msg_id` of the call. */
  readonly id: MessageId
  readonly body: RawBody
  /**
   * Why the body cannot be parsed exactly: it has a number that a 64-bit float cannot hold, or is nested too deeply.
   * Undefined if the body has no such flaw.
   */
  readonly flaw: string | undefined
}

/**
 * The result of reading a line: a message to handle (`Received`), a message to refuse (`Refused`), the reply to a call
 * (`Answer`), or a line that is not a message (`Unreadable`).
 *
 * @category models
 * @since 0.1.0
 */
export type Reading = Received<Tagged> | Refused | Answer | Unreadable

/**
 * The schema of each member of a union of bodies, by its `type`.
 *
 * @category models
 * @since 0.1.0
 */
export interface Cases {
  readonly [type: string]: BodySchema
}

/**
 * Makes the function that reads a line as one of the requests in `cases`. It parses the line as JSON, then decodes the
 * body with one schema, the union of all requests. The reply to a call may be of any type; its body is not decoded
 * here. If a schema throws an exception, the message is refused with error 13.
 *
 * @category decoding
 * @since 0.1.0
 */
export const reader = (cases: Cases): ((line: Line) => Reading) => {
  const decode = Compiled.decodeUnion(Object.values(cases))
  const isKnown = (type: string) => Object.hasOwn(cases, type)
  return (line) => {
    if (typeof line !== "string") return line
    const message = parseEnvelope(line)
    if (message instanceof Unreadable) return message
    const { body, dest: to, src: from } = message
    const { in_reply_to, msg_id, type } = body
    const flaw = findFlaw(line, body)
    if (typeof in_reply_to === "number" && in_reply_to >= minCallId && Number.isSafeInteger(in_reply_to)) {
      return { _tag: "Answer", from, to, id: in_reply_to, body, flaw }
    }
    const id = typeof msg_id === "number" && Number.isSafeInteger(msg_id) ? msg_id : undefined
    const isReply = in_reply_to !== undefined
    const header = { from, to, id, isReply }
    if (flaw !== undefined) return refuse(header, body, isKnown, flaw)
    let decoded: ReturnType<typeof decode>
    try {
      decoded = decode(body)
    } catch (thrown) {
      return new Refused(header, String(type), ErrorCode.crash, `${type}: its schema threw an exception`, { thrown })
    }
    if (decoded instanceof Compiled.DecodeFailure) return refuse(header, body, isKnown, Issue.format(decoded.issue))
    if (id === undefined && msg_id !== undefined) return refuse(header, body, isKnown, "msg_id: must be a safe integer")
    return { _tag: "Received", from, to, id, isReply, message: decoded }
  }
}

/**
 * Makes the function that encodes typed bodies to their wire form. It caches the last body, because one body often goes
 * to many nodes. It throws if a body does not fit its schema, or has a value that JSON cannot hold, such as NaN.
 *
 * @category encoding
 * @since 0.1.0
 */
export const encoder = <Body extends Tagged>(cases: Cases): ((body: Body) => WireBody) => {
  let last: Body | undefined
  let encoded: WireBody = { type: "" }
  return (body) => {
    if (body === last) return encoded
    const wireBody = Compiled.encode(Compiled.schemaOf(cases, body))(body)
    assertJson(wireBody, body.type)
    last = body
    encoded = wireBody
    return encoded
  }
}

/** Wraps a print function so that it reuses the last text if it gets the same argument twice in a row. */
const cacheLast = <A>(printOne: (argument: A) => string): ((argument: A) => string) => {
  let last: A | undefined
  let text = ""
  return (argument) => {
    if (argument !== last) text = printOne(argument)
    last = argument
    return text
  }
}

/**
 * Makes the function that serializes messages. It caches the text of the last body, sender and destination, because one
 * body often goes to many nodes, and many replies go to the same client.
 *
 * @category encoding
 * @since 0.1.0
 */
export const printer = (): ((message: Outgoing) => string) => {
  const printMembers = cacheLast<WireBody>(printOpen)
  const printSource = cacheLast<NodeId>((src) => `{"src": ${print(src)}, "dest": `)
  const printDestination = cacheLast<NodeId>((dest) => `${print(dest)}, "body": `)
  return ({ body, dest, in_reply_to, msg_id, src }) => {
    const replies = in_reply_to === undefined ? "" : `, "in_reply_to": ${in_reply_to}`
    return `${printSource(src)}${printDestination(dest)}${printMembers(body)}${replies}, "msg_id": ${msg_id}}}`
  }
}
