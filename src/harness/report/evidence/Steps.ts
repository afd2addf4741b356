/**
 * The steps of a finding's evidence: its messages and faults in time order, ready to print or draw.
 */
import type { NodeId } from "../../../node/protocol/Message.ts"
import { abbreviate } from "../../../node/text/Words.ts"
import { causeOf } from "../../history/OperationCause.ts"
import { descriptorOf } from "../../faults/Fault.ts"
import type { Defect, FaultPeriod, Transmission } from "../../history/History.ts"
import { shorten } from "../../../node/text/Untrusted.ts"
import { endedAt } from "../../history/Transmissions.ts"
import type { Case } from "./Case.ts"
import * as Excerpt from "./Excerpt.ts"
import { formatDrop, ms } from "./Messages.ts"
import { describeCrash } from "./NodeFaults.ts"
import { isStale } from "./Stores.ts"

/** A message, at the time when it was read or dropped. */
export interface MessageStep {
  readonly _tag: "Message"
  readonly at: number
  /** Its id in the history. */
  readonly id: number
  readonly src: NodeId
  readonly dest: NodeId
  /** For a message from or to a client: its operation, such as `#2`, if that is part of the evidence. Else empty. */
  readonly label: string
  /** Its type and an excerpt of its fields. */
  readonly text: string
  /** What is remarkable about it; may be empty. */
  readonly remark: string
  readonly isDelivered: boolean
  readonly isHighlighted: boolean
}

/** The start or end of a fault of some nodes, or a defect. */
export interface FaultStep {
  readonly _tag: "Fault"
  readonly at: number
  readonly nodes: ReadonlyArray<NodeId>
  readonly text: string
}

export type EvidenceStep = MessageStep | FaultStep

const maxNameChars = 60
const maxRemarkChars = 160

const faultSteps = (period: FaultPeriod): ReadonlyArray<FaultStep> => {
  const { detail, isPermanent, nodes } = descriptorOf(period.fault)
  const names = abbreviate(nodes, ", ")
  const crash = describeCrash(period)
  const [start, end] =
    crash !== undefined
      ? [`${names} ${crash}`, `${names} restarted`]
      : period.fault._tag === "Pause"
        ? [`${names} paused`, `${names} resumed`]
        : [`wrong clock: ${detail}`, `clock set right: ${names}`]
  return [
    { _tag: "Fault", at: period.from, nodes, text: start },
    ...(isPermanent === true ? [] : [{ _tag: "Fault", at: period.to, nodes, text: end } as const])
  ]
}

const defectStep = ({ at, node }: Defect): FaultStep => ({
  _tag: "Fault",
  at,
  nodes: [node],
  text: `defect at ${node}`
})

/** Messages are listed by time of arrival. If a message took at least this long, a remark says when it was sent. */
const slowMs = 250

const messageStep = (found: Case, message: Transmission, focus: Excerpt.Focus): MessageStep => {
  const { by, dest, id, sent, src, type } = message
  const at = endedAt(message)
  const operation = found.run.attribution().operationOf(message)
  const isOfClient = operation !== undefined && [src, dest].includes(operation.client)
  const index = isOfClient ? found.operations.indexOf(operation) : -1
  // Show `msg_id` and `in_reply_to` only where they may matter: a client rejected or missed a reply, or a node failed.
  const isRejected = isOfClient && operation.ending !== "ok" && causeOf(operation) !== "error"
  const showsIds = found.finding.event !== undefined || isRejected
  const omitted = [...(type === "" ? [] : ["type"]), ...(showsIds ? [] : ["msg_id", "in_reply_to"])]
  const access = found.run.accesses().get(message)
  const remarks = [
    formatDrop(message),
    access !== undefined && isStale(access)
      ? `stale: the latest value is ${Excerpt.ofValue(access.previous.value, focus)}`
      : "",
    found.highlights.get(message),
    by === undefined ? "" : `written by ${by}`,
    at - sent < slowMs ? "" : `sent at ${ms(sent)}`
  ]
  return {
    _tag: "Message",
    at,
    id,
    src: shorten(src, maxNameChars),
    dest: shorten(dest, maxNameChars),
    label: index === -1 ? "" : `#${index + 1}`,
    text: `${shorten(type, maxNameChars)} ${Excerpt.ofMessage(message.text, focus, omitted)}`.trim(),
    remark: shorten(remarks.filter((remark = "") => remark !== "").join("; "), maxRemarkChars),
    isDelivered: message.fate._tag === "Delivered",
    isHighlighted: found.highlights.has(message)
  }
}

/** How many messages the evidence of one finding shows, not counting the errors that they got. */
const maxMessages = 20

/** Selects the highlighted messages, then those of clients, then those closest to a highlighted one or to the end. */
const select = (found: Case, all: ReadonlyArray<Transmission>): ReadonlyArray<Transmission> => {
  const clients = new Set(found.operations.map(({ client }) => client))
  const anchors = [
    ...all.flatMap((message, index) => (found.highlights.has(message) ? [index] : [])).slice(0, maxMessages),
    all.length
  ]
  const rankOf = (message: Transmission, index: number): number => {
    if (found.highlights.has(message)) return -1
    if (clients.has(message.src) || clients.has(message.dest)) return 0
    return Math.min(...anchors.map((anchor) => Math.abs(anchor - index)))
  }
  const ranked = all
    .map((message, index) => ({ message, rank: rankOf(message, index) }))
    .toSorted((a, b) => a.rank - b.rank)
  return ranked.slice(0, maxMessages).map(({ message }) => message)
}

const byArrival = (a: Transmission, b: Transmission): number => endedAt(a) - endedAt(b) || a.id - b.id

/** The steps of a case, and how many of its messages they omit. */
export const of = (found: Case, focus: Excerpt.Focus): { steps: ReadonlyArray<EvidenceStep>; omitted: number } => {
  const all = [...found.messages].toSorted(byArrival)
  // Without its error, a message would look as if its receiver had accepted it.
  const shown = new Set(select(found, all).flatMap((message) => [message].concat(found.errorOf(message) ?? [])))
  const messages = [...shown]
    .filter((message) => !found.followsDefect(message))
    .toSorted(byArrival)
    .map((message) => messageStep(found, message, focus))
  // A fault comes before the messages of the same instant: those that a paused node reads when it resumes, for example.
  const steps = [...[...found.faults].flatMap(faultSteps), ...messages].toSorted((a, b) => a.at - b.at)
  if (found.defect !== undefined) steps.push(defectStep(found.defect))
  return { steps, omitted: all.filter((message) => !shown.has(message)).length }
}
