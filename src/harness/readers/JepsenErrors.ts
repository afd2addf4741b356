/**
 * The `:error` of an operation in a Jepsen history. Maelstrom records an error reply that its client has caught as
 * `[name text]`, and an uncaught exception as a long message.
 */
import * as Predicate from "effect/Predicate"
import * as Record from "effect/Record"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import { ErrorCode } from "../../node/protocol/Message.ts"
import { cutMiddle, shorten } from "../../node/text/Untrusted.ts"
import type { OperationCause } from "../history/History.ts"
import * as Numbers from "../history/Numbers.ts"
import { timedOut } from "../history/OperationCause.ts"
import * as Edn from "./Edn.ts"

/** Why an operation did not succeed. */
export interface Failure {
  /** For people, on one line. */
  readonly reason: string
  readonly cause: OperationCause
  /** The code of the node's error, if it is known. */
  readonly code?: number | undefined
}

const maxReasonChars = 200

const collapseSpaces = (text: string): string => text.replaceAll(/[\s\p{Cc}]+/gu, " ")

const formatPart = (part: unknown): string => (Predicate.isString(part) ? part : JSON.stringify(part))

/** The codes of the errors that a report counts or a checker reads, by Maelstrom's names. */
const codes: ReadonlyMap<unknown, number> = new Map([
  ["not-supported", ErrorCode.notSupported],
  ["malformed-request", ErrorCode.malformedRequest],
  ["crash", ErrorCode.crash],
  ["key-does-not-exist", ErrorCode.keyDoesNotExist],
  ["precondition-failed", ErrorCode.preconditionFailed]
])

/** An error reply, given as its name and its text. */
const fromReply = (parts: ReadonlyArray<unknown>, code = codes.get(parts[0])): Failure => {
  const text = parts.filter(Predicate.isNotNullish).map(formatPart).join(": ")
  const line = collapseSpaces(text)
  // The middle is cut, because a node's text may end with its exception, as a Python traceback does.
  const reason = line.length <= maxReasonChars ? line : collapseSpaces(shorten(text, maxReasonChars))
  return { reason: reason || "no reason is recorded", cause: "error", code }
}

/**
 * The clients of g-set, g-counter and pn-counter do not catch an error reply, so their histories have a message such as
 * `indeterminate: throw+: {:type :rpc-error, :code 13, :name :crash, …, :body {:text "KeyError", …}}`. The pattern
 * matches only the first map of a message, because any later map may be a node's own text.
 */
const rpcError = /^[^{]*(\{:type :rpc-error, :code (?:(-?\d+)|.*?), :name :([\w-]+).*)/s

const hasText = Schema.is(Schema.Struct({ body: Schema.Struct({ text: Schema.Unknown }) }))

const fromRpcError = (message: string): Failure | undefined => {
  const [, edn, digits, name] = rpcError.exec(message) ?? []
  if (edn === undefined) return undefined
  const thrown = Result.getOrUndefined(Edn.parse(edn))
  // Maelstrom calls all of an application's own errors `unknown`, so only the code tells them apart.
  const label = name === "unknown" && digits !== undefined ? `unknown (code ${digits})` : name
  return fromReply(
    [label, hasText(thrown) ? thrown.body.text : null],
    digits === undefined ? undefined : Number(digits)
  )
}

/** Maelstrom's message has the request, the schema, the reply and what is wrong with the reply, in this order. */
const rejectedReply = /\n\.\.\. but instead received\n(.*?)\nThis is malformed because:\n(.*?)(?:\nSee doc\/|$)/s

/** Converts a reply back to the JSON that the node has sent. Its ids are left out, unless they are what is wrong. */
const formatReply = (edn: string, flaw: string): string => {
  const body = Result.getOrUndefined(Edn.parse(edn))
  if (!Predicate.isObject(body)) return collapseSpaces(edn).trim()
  const isShown = (_: unknown, name: string) => (name !== "in_reply_to" && name !== "msg_id") || flaw.includes(name)
  return Numbers.unseal(JSON.stringify(Record.filter(body, isShown)))
}

const fromMalformedReply = (message: string): Failure | undefined => {
  if (!/^[^{]*Malformed RPC response/.test(message)) return undefined
  const [, edn, errors = ""] = rejectedReply.exec(message) ?? []
  if (edn === undefined) return { reason: "Maelstrom has rejected the reply", cause: "malformed-reply" }
  // Of a list, Maelstrom prints `nil` for each element that is right.
  const flaw = cutMiddle(
    collapseSpaces(errors)
      .trim()
      .replaceAll(/(?:nil ){3,}/g, "… "),
    maxReasonChars / 2
  )
  const format = (reply: string): string => `answered with ${reply}, which Maelstrom rejects: ${flaw}`
  const reply = cutMiddle(formatReply(edn, flaw), maxReasonChars - format("…").length)
  return { reason: format(reply), cause: "malformed-reply" }
}

/** Any other exception. Its end is cut, because Maelstrom's own messages end with advice. */
const fromException = (message: string): Failure => {
  const line = collapseSpaces(message)
  return { reason: line.length <= maxReasonChars ? line : `${line.slice(0, maxReasonChars)}…`, cause: "error" }
}

/** The clients of g-set, g-counter and pn-counter do not catch a timeout, and record this for `:net-timeout`. */
const uncaughtTimeout = "indeterminate: Client read timeout"

/** Parses the `:error` of an operation that did not succeed. */
export const parse = (error: unknown): Failure => {
  if (error === "net-timeout" || error === uncaughtTimeout) return { reason: timedOut, cause: "timeout" }
  if (!Predicate.isString(error) || error === "") return fromReply([error].flat())
  return fromRpcError(error) ?? fromMalformedReply(error) ?? fromException(error)
}
