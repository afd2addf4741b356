/**
 * The failure of a request, as reported to its sender.
 *
 * @module
 * @since 0.1.0
 */
import * as Data from "effect/Data"
import type { ErrorCode } from "../../protocol/Message.ts"

type KnownCode = (typeof ErrorCode)[keyof typeof ErrorCode]

/**
 * What a handler may fail with: any error with a `code`. The sender of the request gets an `error` reply with this
 * code, and with `message` as its text. `RequestError` and every `CallError` are such errors, and you can define your
 * own.
 *
 * @category models
 * @since 0.1.0
 */
export interface Refusal {
  readonly code: number
  readonly message: string
}

/**
 * The failure of a handler: it becomes an `error` reply. `code` is one of `Message.ErrorCode` or a code of your own,
 * from 1000 up. `text` says what was wrong and what to do.
 *
 * @category errors
 * @since 0.1.0
 */
export class RequestError extends Data.TaggedError("RequestError")<{
  readonly code: KnownCode | (number & {})
  readonly text: string
}> {
  override get message(): string {
    return this.text
  }
}
