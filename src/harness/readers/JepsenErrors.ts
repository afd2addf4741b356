/**
 * The `:error` of an operation in a Jepsen history. Maelstrom records an error reply that its client has caught as
 * `[name text]`, and an uncaught exception as a long message.
 */
import * as Predicate from "effect/Predicate"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import { ErrorCode } from "../../node/protocol/Message.ts"
import { shorten } from "../../node/text/Untrusted.ts"
import { type RecordedError, timedOut } from "../history/OperationCause.ts"
import * as Edn from "./Edn.ts"

/** The errors that a report counts, with Maelstrom's names. */
const countedErrors: ReadonlyArray<{ readonly name: string; readonly code: number }> = [
  { name: "not-supported", code: ErrorCode.notSupported },
  { name: "malformed-request", code: ErrorCode.malformedRequest },
  { name: "crash", code: ErrorCode.crash }
]

/** Matches only the first map of a message, because any later map may be a node's own text. */
const rpcError = /^[^{]*(\{:type :rpc-error, :code (\d+).*)/s

const hasText = Schema.is(Schema.Struct({ body: Schema.Struct({ text: Schema.String }) }))

/**
 * Converts the exception for a counted error to `[name text]`, and returns any other `:error` as it is. The clients of
 * g-set, g-counter and pn-counter do not catch an error reply, so their histories have a message such as
 * `indeterminate: throw+: {:type :rpc-error, :code 13, …, :body {:text "KeyError", …}}`.
 */
export const unwrap = (error: unknown): unknown => {
  const [, edn = "", digits] = (Predicate.isString(error) ? rpcError.exec(error) : null) ?? []
  const counted = countedErrors.find(({ code }) => code === Number(digits))
  if (counted === undefined) return error
  const thrown = Result.getOrUndefined(Edn.parse(edn))
  return [counted.name, hasText(thrown) ? thrown.body.text : null]
}

const maxReasonChars = 200

const collapseSpaces = (text: string): string => text.replaceAll(/[\s\p{Cc}]+/gu, " ")

/** The clients of g-set, g-counter and pn-counter do not catch a timeout, and record this for `:net-timeout`. */
const uncaughtTimeout = "indeterminate: Client read timeout"

/** Formats an `:error` as the reason of its operation, on one line. */
export const format = (error: unknown): string => {
  if (error === "net-timeout" || error === uncaughtTimeout) return timedOut
  const parts = [error].flat().filter(Predicate.isNotNullish)
  const text = parts.map((part) => (Predicate.isString(part) ? part : JSON.stringify(part))).join(": ")
  const line = collapseSpaces(text)
  if (line.length <= maxReasonChars) return line || "no reason is recorded"
  // A node's text may end with its exception, as a Python traceback does. Maelstrom's own messages end with advice.
  return Array.isArray(error) ? collapseSpaces(shorten(text, maxReasonChars)) : `${line.slice(0, maxReasonChars)}…`
}

/** Recognizes a counted error in an `:error`, or the exception with which Maelstrom rejects a reply. */
export const classify = (error: unknown): RecordedError | undefined => {
  if (Array.isArray(error)) return countedErrors.find(({ name }) => name === error[0])?.code
  return Predicate.isString(error) && error.includes("Malformed RPC response") ? "malformed-reply" : undefined
}
