/**
 * What the messages of a run prove about a finding: a node was ignored, a request got no answer, or no node talked.
 */
import type { NodeId } from "../../../node/protocol/Message.ts"
import { causeOf } from "../../history/OperationCause.ts"
import { betweenServers, type Operation, type Transmission } from "../../history/History.ts"
import { endedAt } from "../../history/Transmissions.ts"
import type { Case } from "./Case.ts"
import { formatDrop, ms } from "./Messages.ts"

/** How many timeouts of a finding get a note. */
const maxNotes = 2

/** Whether the network was ignoring a node's output at this time. The history lacks what the node wrote since. */
const wasIgnored = ({ run }: Case, node: NodeId, at: number): boolean =>
  (run.history.silences ?? []).some((silence) => silence.node === node && silence.at <= at)

/** Notes the first node whose output was ignored for an unknown name. The warning `misaddressed` has the details. */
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

/** Says what became of a request that timed out; undefined if its messages do not show why it did. */
const explainTimeout = (found: Case, operation: Operation): string | undefined => {
  const { completed, node } = operation
  const [request, ...others] = found.clientMessagesOf(operation)
  if (request === undefined || request.fate._tag === "InFlight") return undefined
  const label = found.cite(operation)
  const at = endedAt(request)
  if (request.fate._tag === "Dropped") return `${label} was ${formatDrop(request)}`
  if (at >= completed) return `${node} read ${label} only at ${ms(at)}, after the timeout`
  if (others.length > 0 || wasIgnored(found, node, completed)) return undefined
  // Only replies are attributed exactly. This request may have caused any other message that the node sent later.
  const mayHaveReacted = found.run.history.transmissions.some(
    (one) => (one.by ?? one.src) === node && one.sent >= at && !isReplyToServerOrClient(found, one)
  )
  found.highlight(request, "never answered")
  const outcome = mayHaveReacted ? "never answered it" : "sent nothing in response"
  return `${node} received ${label} at ${ms(at)}, and ${outcome}`
}

/** Notes what became of the finding's first requests that timed out. */
export const noteTimeouts = (found: Case): void => {
  const timeouts = found.operations.filter((one) => causeOf(one) === "timeout").slice(0, maxNotes)
  found.notes.push(...timeouts.flatMap((one) => explainTimeout(found, one) ?? []))
}

/** Notes that the nodes never talk, if the finding needs several nodes to agree. */
export const noteNoTraffic = ({ messages, notes, operations, run: { history } }: Case): void => {
  if (new Set(operations.map(({ node }) => node)).size < 2 || messages.size === 0) return
  if (history.transmissions.some(betweenServers(history)) || (history.silences ?? []).length > 0) return
  notes.push("no node sent a message to another node or to a service in this run")
}
