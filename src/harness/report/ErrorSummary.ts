/**
 * Sums up the errors that often come from a mistake in a node: error 10, 12 or 13, and a malformed reply. A run with
 * such errors may still be valid, and a correct node may answer 13 after a timeout. So the sentences state only facts.
 */
import * as Arr from "effect/Array"
import { ErrorCode } from "../../node/protocol/Message.ts"
import { oneLine, quoteAfterColon } from "../../node/text/Untrusted.ts"
import { list, plural } from "../../node/text/Words.ts"
import * as Calls from "../history/Calls.ts"
import * as ErrorReplies from "../history/ErrorReplies.ts"
import { betweenServers, type History, type Operation, type Transmission } from "../history/History.ts"
import { causeOf, codeInReason } from "../history/OperationCause.ts"
import { bodyOf } from "../history/Transmissions.ts"
import * as Terminal from "./Terminal.ts"
import * as MessageType from "../history/MessageType.ts"

/** One error, or one malformed reply. Occurrences with the same `group` and `error` are of one kind. */
interface Occurrence {
  readonly group: "to clients" | "between nodes" | "malformed"
  readonly error: number | "malformed-reply"
  /** The message that got the error, as in "pass_on from n1 to n0". */
  readonly message: string
  readonly text: unknown
}

const countedCodes: ReadonlyArray<number> = [ErrorCode.notSupported, ErrorCode.malformedRequest, ErrorCode.crash]

const countedCodeOf = (message: Transmission): number | undefined => {
  const { code } = message.type === "error" ? bodyOf(message) : {}
  return countedCodes.find((counted) => counted === code)
}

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

/** The malformed replies among the operations of a history, and the errors whose codes are in `recorded`. */
const findInOperations = (
  { operations }: History,
  recorded: ReadonlyMap<Operation, number>
): ReadonlyArray<Occurrence> =>
  operations.flatMap((operation): ReadonlyArray<Occurrence> => {
    if (operation.ending === "ok") return []
    const { client, f, node, reason } = operation
    const text = codeInReason(reason) === undefined ? reason : undefined
    // A saved history may not say which node got a request. The node then has its client's name.
    const message = node === client ? `${f} from ${client}` : `${f} to ${node}`
    const error = causeOf(operation) === "malformed-reply" ? "malformed-reply" : recorded.get(operation)
    if (error === "malformed-reply") return [{ group: "malformed", error, message, text }]
    return error !== undefined && countedCodes.includes(error) ? [{ group: "to clients", error, message, text }] : []
  })

type Kind = Arr.NonEmptyReadonlyArray<Occurrence>

const formatCount = (kind: Kind): string => {
  const [{ error, group }] = kind
  const subject =
    group === "between nodes"
      ? `${plural(kind.length, "message", "messages")} between nodes`
      : plural(kind.length, "request", "requests")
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
 * each group gets a sentence, and the last sentence also counts the kinds that get none. A saved history has no
 * messages, so `recorded` gives the errors of its operations.
 */
export const summarize = (
  history: History,
  recorded: ReadonlyMap<Operation, number> = new Map()
): ReadonlyArray<string> => {
  const all = [...findInMessages(history), ...findInOperations(history, recorded)]
  const kinds = Object.values(Arr.groupBy(all, ({ error, group }): string => `${group} ${error}`))
  const firstOfGroups = Arr.dedupeWith(kinds, ([a], [b]) => a.group === b.group)
  const [quoted, others] = Arr.splitAt([...new Set([...firstOfGroups, ...kinds])], maxSentences)
  const rest = others.length === 0 ? "" : `; also, ${list(others.map(formatCount))}`
  return quoted.map((kind, index) => formatKind(kind) + (index === maxSentences - 1 ? rest : ""))
}

/** Formats the sentences of {@link summarize} as entries among the figures of a text report. */
export const format = (history: History, recorded?: ReadonlyMap<Operation, number>): ReadonlyArray<string> =>
  summarize(history, recorded).flatMap((sentence) => Terminal.entry("errors        ", sentence))
