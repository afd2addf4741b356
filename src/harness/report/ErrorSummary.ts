/**
 * Sums up the errors that often come from a mistake in a node: error 10, 12 or 13, an error without an integer code,
 * and a malformed reply. A run with such errors may still be valid, and a correct node may answer 13 after a timeout.
 * So the sentences state only facts.
 */
import * as Arr from "effect/Array"
import { keepDigits } from "../../node/protocol/Literals.ts"
import { ErrorCode } from "../../node/protocol/Message.ts"
import { oneLine, quoteAfterColon } from "../../node/text/Untrusted.ts"
import { list, plural } from "../../node/text/Words.ts"
import * as Calls from "../history/Calls.ts"
import * as ErrorReplies from "../history/ErrorReplies.ts"
import { betweenServers, type History, type Transmission } from "../history/History.ts"
import { causeOf, codeInReason, codeOfError } from "../history/OperationCause.ts"
import { bodyOf } from "../history/Transmissions.ts"
import * as Terminal from "./Terminal.ts"
import * as MessageType from "../history/MessageType.ts"

/** One error, or one malformed reply. Occurrences with the same `group` and `error` are of one kind. */
interface Occurrence {
  readonly group: "to clients" | "between nodes" | "malformed"
  /** Null for an error without an integer code. */
  readonly error: number | null | "malformed-reply"
  /** The message that got the error, as in "pass_on from n1 to n0". */
  readonly message: string
  readonly text: unknown
}

const countedCodes = [ErrorCode.notSupported, ErrorCode.malformedRequest, ErrorCode.crash, null]

const ifCounted = (code: number | null | undefined): number | null | undefined =>
  countedCodes.find((counted) => counted === code)

// The digits are kept, because clients do not take 20.0 for an integer.
const countedCodeOf = (message: Transmission): number | null | undefined =>
  message.type === "error" ? ifCounted(codeOfError(bodyOf({ text: keepDigits(message.text) }))) : undefined

/** The errors among the messages of a history. Each copy of a request counts at most once. */
const findInMessages = (history: History): ReadonlyArray<Occurrence> => {
  const errors = history.transmissions.flatMap((reply) => {
    const error = countedCodeOf(reply)
    return error === undefined ? [] : [{ error, reply }]
  })
  if (errors.length === 0) return []
  const calls = Calls.find(history)
  const requests = new Map([...ErrorReplies.find(history, calls)].map(([request, reply]) => [reply, request]))
  const isBetweenServers = betweenServers(history)
  return errors.flatMap(({ error, reply }): ReadonlyArray<Occurrence> => {
    const request = requests.get(reply)
    const isRepeat = request === undefined && calls.requestOf(reply) !== undefined
    if (isRepeat) return []
    const [group, from] = isBetweenServers(reply)
      ? (["between nodes", ` from ${reply.dest}`] as const)
      : (["to clients", ""] as const)
    const message = `${MessageType.describe(request?.type ?? "a message")}${from} to ${reply.src}`
    return [{ group, error, message, text: bodyOf(reply)["text"] }]
  })
}

/** The malformed replies among the operations of a history, and their errors if it is saved and so has no messages. */
const findInOperations = ({ operations, transmissions }: History): ReadonlyArray<Occurrence> =>
  operations.flatMap((operation): ReadonlyArray<Occurrence> => {
    if (operation.ending === "ok") return []
    const { client, f, node, reason } = operation
    const text = codeInReason(reason) === undefined ? reason : undefined
    // A saved history may not say which node got a request. The node then has its client's name.
    const message = node === client ? `${f} from ${client}` : `${f} to ${node}`
    if (causeOf(operation) === "malformed-reply") {
      return [{ group: "malformed", error: "malformed-reply", message, text }]
    }
    const error = transmissions.length === 0 ? ifCounted(operation.errorCode) : undefined
    return error === undefined ? [] : [{ group: "to clients", error, message, text }]
  })

type Kind = Arr.NonEmptyReadonlyArray<Occurrence>

const formatCount = (kind: Kind): string => {
  const [{ error, group }] = kind
  const subject =
    group === "between nodes"
      ? `${plural(kind.length, "message", "messages")} between nodes`
      : plural(kind.length, "request", "requests")
  if (error === null) return `${subject} got an error without an integer "code"`
  return `${subject} got ${group === "malformed" ? "a malformed reply" : `error ${error}`}`
}

const formatKind = (kind: Kind): string => {
  const [{ message, text }] = kind
  const which = kind.length === 1 ? "it was" : "the first,"
  return `${formatCount(kind)}; ${which} ${oneLine(message)}${quoteAfterColon(text)}`
}

const maxSentences = 3

/**
 * One sentence for each kind of error, with its count and its first text. Of more than three kinds, the first kind of
 * each group gets a sentence, and the last sentence also counts the kinds that get none.
 */
export const summarize = (history: History): ReadonlyArray<string> => {
  const all = [...findInMessages(history), ...findInOperations(history)]
  const kinds = Object.values(Arr.groupBy(all, ({ error, group }): string => `${group} ${error}`))
  const firstOfGroups = Arr.dedupeWith(kinds, ([a], [b]) => a.group === b.group)
  const [quoted, others] = Arr.splitAt([...new Set([...firstOfGroups, ...kinds])], maxSentences)
  const rest = others.length === 0 ? "" : `; also, ${list(others.map(formatCount))}`
  return quoted.map((kind, index) => formatKind(kind) + (index === maxSentences - 1 ? rest : ""))
}

/** Formats the sentences of {@link summarize} as entries among the figures of a text report. */
export const format = (history: History): ReadonlyArray<string> =>
  summarize(history).flatMap((sentence) => Terminal.entry("errors        ", sentence))
