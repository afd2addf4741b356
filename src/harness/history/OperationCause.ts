/**
 * Why an operation did not succeed. Other modules must use `causeOf`, and never inspect the operation's `reason`, which
 * may be any text that a node has put into an error.
 */
import { print } from "../../node/protocol/JsonText.ts"
import { ErrorCode, isDefinite } from "../../node/protocol/Message.ts"
import type { RawBody } from "../../node/protocol/Wire.ts"
import { left, type Operation, type OperationCause } from "./History.ts"

/** All causes, for the schema of a saved history. */
export const operationCauses = [
  "timeout",
  "error",
  "malformed-reply",
  "client-crash"
] as const satisfies ReadonlyArray<OperationCause>

/** The `reason` of an operation that timed out. */
export const timedOut = "no answer in time"

/** The `reason` of an operation whose completion is missing from a Jepsen history. */
export const neverCompleted = "it never completed"

/** The `reason` of an operation that got an error reply: the error's text, which is optional, or else its code. */
export const reasonOfError = ({ code, text }: RawBody): string => {
  if (typeof text === "string" && text !== "") return text
  return code === undefined ? "no code and no text" : `code ${print(code)}`
}

/** The code of an error reply; null if it has none, or one that is not an integer, such as `"20"`. */
export const codeOfError = ({ code }: RawBody): number | null =>
  typeof code === "number" && Number.isInteger(code) ? code : null

const definiteCodes: ReadonlySet<unknown> = new Set(Object.values(ErrorCode).filter((code) => isDefinite[code]))

/** Whether an error with this code says that its request had no effect. */
export const isDefiniteCode = (code: unknown): boolean => definiteCodes.has(code)

/** The code in a `reason` that {@link reasonOfError} has made for an error without a text. */
export const codeInReason = (reason: string): number | undefined =>
  /^code \d+$/.test(reason) ? Number(reason.slice("code ".length)) : undefined

/** The reasons that clients give for a reply of the wrong type, or with the wrong fields. */
const malformedReply = /^(answered with |\w+_ok: )/

/**
 * Infers the cause from the `reason`. Operations from Jepsen or users' workloads may lack a `cause`.
 */
const inferCause = (reason: string): OperationCause => {
  if (reason === timedOut) return "timeout"
  if (reason === left) return "client-crash"
  return malformedReply.test(reason) ? "malformed-reply" : "error"
}

/** The cause of an operation that did not succeed. */
export const causeOf = ({ cause, ending, reason = "" }: Operation): OperationCause =>
  (ending === "ok" ? undefined : cause) ?? inferCause(reason)

/** Whether the client got no reply in time. */
export const isTimedOut = (operation: Operation): boolean => causeOf(operation) === "timeout"
