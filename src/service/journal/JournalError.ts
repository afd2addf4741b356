/**
 * Why a journal cannot be used.
 */
import * as Data from "effect/Data"
import type * as PlatformError from "effect/PlatformError"
import * as Predicate from "effect/Predicate"

/**
 * The journal of a node cannot be read or written. The message says where, why, and what to do.
 *
 * @category errors
 * @since 0.2.0
 */
export class JournalError extends Data.TaggedError("JournalError")<{
  /** Whether the node failed at startup or while it was running. */
  readonly during: "start" | "work"
  readonly message: string
}> {}

/** The error of a node that must not start. */
export const refusal = (message: string): JournalError => new JournalError({ during: "start", message })

/** An open file was changed by another process. */
export class FileChanged extends Data.TaggedError("FileChanged")<{ readonly message: string }> {}

/** A write was not attempted, because it would leave too little of the disk free. */
export class NoRoom extends Data.TaggedError("NoRoom")<{ readonly message: string }> {}

/** The errors of file operations. */
export type IoError = PlatformError.PlatformError | FileChanged | NoRoom

/** The reason for an error, in the words of the operating system where it has any. */
export const reasonOf = (error: IoError): string =>
  error._tag === "PlatformError" && Predicate.isError(error.reason.cause) ? error.reason.cause.message : error.message

/** The `errno` of an error as Node names it, such as `EIO`. */
export const errnoOf = (error: unknown): unknown => (Predicate.hasProperty(error, "code") ? error.code : undefined)

/** Whether an operation has failed because its path does not exist. */
export const isNotFound = (error: IoError): boolean =>
  error._tag === "PlatformError" && error.reason._tag === "NotFound"

/** EDQUOT on Linux and on macOS. Node reports it as an unknown error, with only its number. */
const quotaErrnos = new Set<unknown>([-122, -69])

/** Whether an operation has failed because the disk is full or a quota is used up. */
export const isDiskFull = (error: IoError | JournalError): boolean => {
  if (error._tag !== "PlatformError") return false
  const { cause } = error.reason
  const name = errnoOf(cause)
  return (
    name === "ENOSPC" || name === "EDQUOT" || (Predicate.hasProperty(cause, "errno") && quotaErrnos.has(cause.errno))
  )
}
