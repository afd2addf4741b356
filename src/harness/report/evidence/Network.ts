/**
 * What the network did to the messages of an operation: which arrived twice, and which never did.
 */
import * as Arr from "effect/Array"
import type { NodeId } from "../../../node/protocol/Message.ts"
import { key } from "../../../node/protocol/Value.ts"
import { list } from "../../../node/text/Words.ts"
import { causeOf } from "../../history/OperationCause.ts"
import { betweenServers, type Operation, type Transmission } from "../../history/History.ts"
import { endedAt, readAt } from "../../history/Transmissions.ts"
import type { Case } from "./Case.ts"
import { formatDrop, ms, nameOf } from "./Messages.ts"

/** How many operations of a finding get a note on each topic. */
const maxNotes = 2

/** Groups messages with their copies. */
const groupCopies = (messages: ReadonlyArray<Transmission>) =>
  Object.values(Arr.groupBy(messages, ({ dest, text }) => `${dest} ${text}`))

/** A message that its receiver read twice. */
export interface Repeat {
  readonly first: Transmission
  readonly again: Transmission
}

/** The messages of an update that were read twice. Replies do not count: their receiver has stopped waiting. */
export const repeatsOf = (found: Case, operation: Operation): ReadonlyArray<Repeat> =>
  groupCopies(operation.isQuery ? [] : found.serverMessagesOf(operation)).flatMap((copies) => {
    const [first, ...others] = copies
      .filter((one) => readAt(one) !== undefined && endedAt(one) <= found.provenAt)
      .toSorted((a, b) => endedAt(a) - endedAt(b))
    if (first === undefined || others.length === 0) return []
    return first.type === "read" || found.isReply(first) ? [] : others.map((again) => ({ first, again }))
  })

/** Highlights a repeat, and describes it. */
export const describeRepeat = (found: Case, { again, first }: Repeat, label: string): string => {
  found.highlight(first)
  found.highlight(again, "the same message again")
  // Copies that the network makes come from one line of output, or in virtual time from one instant.
  const isDuplicate = first.line === undefined ? first.sent === again.sent : first.line === again.line
  const cause = isDuplicate ? "the network duplicated it" : `${first.src} sent it again`
  return (
    `${nameOf(first)}, probably for ${label}, arrived twice, ` +
    `at ${ms(endedAt(first))} and at ${ms(endedAt(again))}: ${cause}`
  )
}

/** The first dropped message of an operation for each link and type, if no retry of that type got through. */
export const dropsOf = (found: Case, operation: Operation): ReadonlyArray<Transmission> =>
  Object.values(Arr.groupBy(found.messagesOf(operation), ({ dest, src, type }) => `${src} ${dest} ${type}`)).flatMap(
    (same) => (endedAt(same[0]) <= found.provenAt && same.every(({ fate }) => fate._tag === "Dropped") ? [same[0]] : [])
  )

/** Highlights a dropped message, and describes it. */
export const describeDrop = (found: Case, message: Transmission, label: string): string => {
  found.highlight(message)
  // Only the messages to and from a client are attributed exactly.
  const owner = betweenServers(found.run.history)(message) ? `, probably for ${label},` : ` for ${label}`
  return `${nameOf(message)}${owner} was ${formatDrop(message)}`
}

/** Notes the first messages of the finding's operations that arrived twice. */
export const noteRepeats = (found: Case): void => {
  const all = found.operations.flatMap((operation) =>
    repeatsOf(found, operation)
      .slice(0, 1)
      .map((repeat) => ({ operation, repeat }))
  )
  for (const { operation, repeat } of all.slice(0, maxNotes)) {
    found.notes.push(describeRepeat(found, repeat, found.cite(operation)))
  }
}

/** Notes the first messages of the finding's operations that never arrived. */
export const noteDrops = (found: Case): void => {
  const all = found.operations.flatMap((operation) => {
    // A dropped acknowledgement is harmless unless the client was still waiting for its outcome.
    const drop = dropsOf(found, operation).find((one) => operation.ending !== "ok" || !found.isReply(one))
    return drop === undefined ? [] : [{ operation, drop }]
  })
  for (const { drop, operation } of all.slice(0, maxNotes))
    found.notes.push(describeDrop(found, drop, found.cite(operation)))
}

/** Whether the network was ignoring a node's output at this time. The history lacks what the node wrote since. */
const wasIgnored = ({ run }: Case, node: NodeId, at: number): boolean =>
  (run.history.silences ?? []).some((silence) => silence.node === node && silence.at <= at)

/**
 * Notes the first node whose output was ignored because it used an unknown name. That likely caused later failures. The
 * warning `misaddressed` has the details.
 */
export const noteIgnoredNode = (found: Case): void => {
  const first = found.ignoredNode()
  if (first === undefined) return
  const { at, dest, node, src } = first
  const isLate = found.run.history.operations.some(({ client, ending }) => client === dest && ending !== "ok")
  const mistake = src === undefined && isLate ? `answered ${dest} too late` : `used the unknown name ${src ?? dest}`
  found.notes.push(`${node} ${mistake} at ${ms(at)}, so the network ignored ${node} from then on`)
}

/** Whether a message is the reply to a server's call, or the first reply to a client's request. */
const isReplyToServerOrClient = (found: Case, message: Transmission): boolean => {
  const operation = found.run.attribution().operationOf(message)
  const [, firstReply] = operation === undefined ? [] : found.clientMessagesOf(operation)
  return found.isReply(message) || message === firstReply
}

/** Notes the requests that timed out although their node read them, and to which no further message is attributed. */
export const noteSilence = (found: Case): void => {
  for (const operation of found.operations.filter((one) => causeOf(one) === "timeout").slice(0, maxNotes)) {
    const [request, ...others] = found.messagesOf(operation)
    const at = request && readAt(request)
    if (request === undefined || at === undefined || others.length > 0) continue
    const { completed, node } = operation
    if (wasIgnored(found, node, completed)) continue
    // Only replies are attributed exactly. This request may have caused any other message that the node sent later.
    const mayHaveReacted = found.run.history.transmissions.some(
      (one) => (one.by ?? one.src) === node && one.sent >= at && !isReplyToServerOrClient(found, one)
    )
    const outcome = mayHaveReacted
      ? "never answered it; its later messages may or may not belong to this request"
      : "sent nothing in response"
    found.highlight(request, "never answered")
    found.notes.push(`${node} received ${found.cite(operation)} at ${ms(at)}, and ${outcome}`)
  }
}

/** Notes the operations that their node answered alone, if the finding needs several nodes to agree. */
export const noteLocalReplies = (found: Case): void => {
  const { operations, run } = found
  if (new Set(operations.map(({ node }) => node)).size < 2 || found.messages.size === 0) return
  const messages = run.history.transmissions.filter(betweenServers(run.history))
  if (found.ignoredNode() !== undefined) return
  if (messages.length === 0 && (run.history.silences ?? []).length === 0) {
    found.notes.push(
      "no node sent a message to another node or to a service in this run: each knows only its own requests"
    )
    return
  }
  // The attribution of messages is a guess if requests overlap, so the node must have sent none at all meanwhile.
  const wasSilent = ({ completed, invoked, node }: Operation) =>
    !messages.some(({ sent, src }) => src === node && invoked <= sent && sent <= completed)
  const alone = operations.filter(
    (one) => one.ending === "ok" && found.serverMessagesOf(one).length === 0 && wasSilent(one)
  )
  const byNode = Object.entries(Arr.groupBy(alone, ({ node }) => node)).slice(0, maxNotes)
  const clauses = byNode.map(([node, same]) => `${node} answered ${list(same.map((one) => found.cite(one)))}`)
  if (clauses.length > 0) found.notes.push(`${list(clauses)} without a message to another node or to a service`)
}

/** Whether an operation is a write or compare-and-set of this value to the key of `read`. */
const writesValue = ({ request }: Operation, read: Operation, value: string): boolean => {
  const [fields, wanted] = [request, read.request].map((body) => new Map(Object.entries(body)))
  const written = fields?.get(request.type === "cas" ? "to" : "value")
  return written !== undefined && key(written) === value && key(fields?.get("key")) === key(wanted?.get("key"))
}

/**
 * Checks whether a write that was applied twice explains a register's wrong value. It looks for any update with that
 * value whose message arrived a second time during the finding's operations. Returns whether it found such an update.
 */
export const noteReplayedWrite = (found: Case): boolean => {
  const { finding, operations, run } = found
  const [first] = operations
  if (first === undefined || finding.value === undefined) return false
  const value = key(finding.value)
  const [from, to] = [first.invoked, Math.max(...operations.map(({ completed }) => completed))]
  const replays = run.history.operations
    .filter((one) => one.invoked < to && writesValue(one, first, value))
    .flatMap((operation) =>
      repeatsOf(found, operation).map((repeat) => ({ operation, repeat, at: endedAt(repeat.again) }))
    )
    .filter(({ at }) => from <= at && at <= to)
  const latest = replays.toSorted((a, b) => a.at - b.at).at(-1)
  if (latest === undefined) return false
  const label = found.cite(latest.operation)
  found.notes.push(
    describeRepeat(found, latest.repeat, label),
    `if ${latest.repeat.again.dest} applied ${label} the second time, that explains the value ${value}`
  )
  return true
}
