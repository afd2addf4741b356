/**
 * Why a call to another node or service failed.
 *
 * There is one error for each code of `Message.ErrorCode`, so that `Effect.catchTag` picks out the one that matters.
 * `definite` is part of each type: `true` says that the request definitely did not take effect, `false` that it may
 * have.
 *
 * @module
 * @since 0.1.0
 */
import type * as Cause from "effect/Cause"
import * as Data from "effect/Data"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import * as Issue from "../../protocol/Issue.ts"
import * as JsonCodec from "../../protocol/JsonCodec.ts"
import { type BodySchema, ErrorCode, ErrorReply, isDefinite, type NodeId, type Tagged } from "../../protocol/Message.ts"
import * as SchemaDefect from "../../protocol/SchemaDefect.ts"
import type { Answer, RawBody } from "../../protocol/Wire.ts"

/**
 * Identifies a call in error messages.
 *
 * @category models
 * @since 0.1.0
 */
export interface Called {
  /** The node or service that was called. */
  readonly dest: NodeId
  /** The `type` of the request. */
  readonly request: string
}

/** The fields of every error. */
interface Fields extends Called {
  /** The `text` of the error reply. */
  readonly text: string
}

/** The class of the errors with one code. */
interface ErrorClass<Tag extends string, Code extends keyof typeof isDefinite> {
  readonly code: Code
  new (fields: Fields): Cause.YieldableError &
    Fields & {
      readonly _tag: Tag
      /** The code of the error reply. */
      readonly code: Code
      /** Whether the request definitely did not take effect. */
      readonly definite: (typeof isDefinite)[Code]
    }
}

const define = <const Tag extends string, const Code extends keyof typeof isDefinite>(
  tag: Tag,
  code: Code
): ErrorClass<Tag, Code> =>
  class extends Data.TaggedError(tag)<Fields> {
    static readonly code = code
    readonly code = code
    readonly definite = isDefinite[code]
    override get message(): string {
      return `${this.request} to ${this.dest} failed: ${this.text} (code ${this.code})`
    }
  }

/**
 * No reply came in time, or the receiver replied that something it waited for took too long.
 *
 * @category errors
 * @since 0.1.0
 */
export class Timeout extends define("Timeout", ErrorCode.timeout) {}
/**
 * The receiver does not exist.
 *
 * @category errors
 * @since 0.1.0
 */
export class NodeNotFound extends define("NodeNotFound", ErrorCode.nodeNotFound) {}
/**
 * The receiver does not support requests of this type.
 *
 * @category errors
 * @since 0.1.0
 */
export class NotSupported extends define("NotSupported", ErrorCode.notSupported) {}
/**
 * The receiver cannot serve the request now. A retry may succeed.
 *
 * @category errors
 * @since 0.1.0
 */
export class TemporarilyUnavailable extends define("TemporarilyUnavailable", ErrorCode.temporarilyUnavailable) {}
/**
 * The receiver rejected the request as malformed.
 *
 * @category errors
 * @since 0.1.0
 */
export class MalformedRequest extends define("MalformedRequest", ErrorCode.malformedRequest) {}
/**
 * The receiver failed while handling the request. The request may have taken effect.
 *
 * @category errors
 * @since 0.1.0
 */
export class Crash extends define("Crash", ErrorCode.crash) {}
/**
 * The receiver aborted the request, which had no effect.
 *
 * @category errors
 * @since 0.1.0
 */
export class Abort extends define("Abort", ErrorCode.abort) {}
/**
 * There is no such key.
 *
 * @category errors
 * @since 0.1.0
 */
export class KeyDoesNotExist extends define("KeyDoesNotExist", ErrorCode.keyDoesNotExist) {}
/**
 * The key already exists.
 *
 * @category errors
 * @since 0.1.0
 */
export class KeyAlreadyExists extends define("KeyAlreadyExists", ErrorCode.keyAlreadyExists) {}
/**
 * A condition of the request does not hold: for a compare-and-set, the key has another value.
 *
 * @category errors
 * @since 0.1.0
 */
export class PreconditionFailed extends define("PreconditionFailed", ErrorCode.preconditionFailed) {}
/**
 * The transaction conflicts with another one.
 *
 * @category errors
 * @since 0.1.0
 */
export class TxnConflict extends define("TxnConflict", ErrorCode.txnConflict) {}

/**
 * The reply is neither of the expected type nor a valid error reply, or it cannot be parsed exactly, as with a number
 * that a 64-bit float cannot hold. This error has the code of a crash, 13, so the request may have taken effect.
 *
 * @category errors
 * @since 0.1.0
 */
export class BadReply extends define("BadReply", ErrorCode.crash) {}

/**
 * An error with a code that Maelstrom does not define.
 *
 * @category errors
 * @since 0.1.0
 */
export class OtherError extends Data.TaggedError("OtherError")<Fields & { readonly code: number }> {
  /** An unknown code does not say whether the request took effect. */
  readonly definite = false
  override get message(): string {
    return `${this.request} to ${this.dest} failed: ${this.text} (code ${this.code})`
  }
}

/**
 * Why a call failed.
 *
 * @category errors
 * @since 0.1.0
 */
export type CallError =
  | Timeout
  | NodeNotFound
  | NotSupported
  | TemporarilyUnavailable
  | MalformedRequest
  | Crash
  | Abort
  | KeyDoesNotExist
  | KeyAlreadyExists
  | PreconditionFailed
  | TxnConflict
  | BadReply
  | OtherError

/** The errors that Maelstrom defines. */
const defined = [
  Timeout,
  NodeNotFound,
  NotSupported,
  TemporarilyUnavailable,
  MalformedRequest,
  Crash,
  Abort,
  KeyDoesNotExist,
  KeyAlreadyExists,
  PreconditionFailed,
  TxnConflict
] as const

/**
 * Converts an error reply to the error class of its code.
 *
 * @param called The destination and the type of the call.
 * @param error The body of the error reply.
 * @category constructors
 * @since 0.1.0
 */
export const fromReply = (
  { dest, request }: Called,
  { code, text = "no reason given" }: { readonly code: number; readonly text?: string }
): CallError => {
  const Defined = defined.find((error) => error.code === code)
  return Defined === undefined ? new OtherError({ dest, request, code, text }) : new Defined({ dest, request, text })
}

// Maelstrom allows errors without a text.
const decodeError = Schema.decodeUnknownResult(
  Schema.Struct({ ...ErrorReply.fields, text: Schema.optionalKey(Schema.String) })
)

const badReply = ({ dest, request }: Called, text: string) => new BadReply({ dest, request, text })

/**
 * Returns the body of a reply, or fails if it is an error reply or cannot be parsed exactly.
 *
 * @category decoding
 * @since 0.1.0
 */
export const read = (called: Called, { body, flaw }: Answer): Result.Result<RawBody, CallError> => {
  if (flaw !== undefined) return Result.fail(badReply(called, `the reply cannot be read without loss: ${flaw}`))
  if (body["type"] !== ErrorReply.fields.type.schema.literal) return Result.succeed(body)
  return Result.match(decodeError(body), {
    onFailure: ({ issue }) => Result.fail(badReply(called, `the error reply is malformed: ${Issue.format(issue)}`)),
    onSuccess: (error) => Result.fail(fromReply(called, error))
  })
}

/**
 * Decodes the body of a reply from its JSON form. If the schema throws an exception, so does this function.
 *
 * @category decoding
 * @since 0.1.0
 */
export const decode = <Reply extends Tagged>(
  called: Called,
  schema: BodySchema<Reply>,
  body: RawBody
): Result.Result<Reply, BadReply> =>
  Result.mapError(SchemaDefect.unwrapping(Schema.decodeUnknownResult(JsonCodec.derive(schema)))(body), ({ issue }) =>
    badReply(called, `the reply is not as expected: ${Issue.format(issue)}`)
  )
