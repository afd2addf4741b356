/**
 * Decides whether the values of a broadcast run can be traced through its messages.
 *
 * The trace takes the fields `message` and `messages` for values. If nodes gossip in a format of their own, the figures
 * that rest on the trace are wrong: a correct cluster of five nodes may have a coverage of 20 %. The text report, the
 * page and the JSON output all ask this module, and then leave those figures out.
 */
import { memoize } from "effect/Function"
import { key } from "../../node/protocol/Value.ts"
import type { Course } from "../checker/propagation/Propagation.ts"
import * as Report from "../checker/Report.ts"
import * as LastReads from "./LastReads.ts"

/** Whether messages between nodes carry a value that no client broadcast and no read shows, such as a batch. */
const carriesUnknownValue = ({ courses, history, verdict }: Report.BroadcastReport): boolean => {
  // Hop 0 is a delivery by a client. The operations are not enough, because an aborted run lacks its open requests.
  const suspects = [...courses.byKey].filter(
    ([, { carried, lessons }]) => carried > 0 && ![...lessons.values()].some(({ hop }) => hop === 0)
  )
  if (suspects.length === 0) return false
  const broadcast = history.operations.flatMap((one) => (one.f === "broadcast" ? [one.request.message] : []))
  const known = new Set([...broadcast, ...verdict.set.unexpected].map(key))
  return suspects.some(([id]) => !known.has(id))
}

/** Whether a node's last read shows one of these values, although no message has delivered it to that node. */
const showsUndeliveredValue = (
  report: Report.BroadcastReport,
  values: Iterable<readonly [id: string, Course]>
): boolean => {
  const { nodes } = report.history
  const partial = [...values].filter(([, { lessons }]) => lessons.size < nodes.length)
  // A single node has no gossip that the trace could miss.
  if (nodes.length === 1 || partial.length === 0) return false
  return LastReads.find(report).some(({ node, shown }) =>
    partial.some(([id, { lessons }]) => shown.has(id) && !lessons.has(nodes[node] ?? ""))
  )
}

/** What a node must do so that its values can be traced. */
export const advice = 'to trace values, send one value in "message", or a list in "messages"'

const unknownValue = `messages carry a value that no client broadcast, such as a batch; ${advice}`
const undeliveredValue = `the messages do not show how nodes got values; ${advice}`

// The reason is wrapped, because `memoize` cannot cache undefined.
const decide = memoize((report: Report.BroadcastReport): { readonly reason?: string } => {
  if (carriesUnknownValue(report)) return { reason: unknownValue }
  return showsUndeliveredValue(report, report.courses.byKey) ? { reason: undeliveredValue } : {}
})

/** Why the values of a run cannot be traced, and what to change; undefined if they can be traced. */
export const whyUntraceable = (report: Report.BroadcastReport): string | undefined => decide(report).reason

/** Like {@link whyUntraceable}, for the one value with this key. Its trace may be right although others are not. */
export const whyValueUntraceable = (report: Report.BroadcastReport, id: string): string | undefined => {
  const course = report.courses.byKey.get(id)
  return course !== undefined && showsUndeliveredValue(report, [[id, course]]) ? undeliveredValue : undefined
}

/** The same report, if it is that of a broadcast run whose values can be traced. Otherwise undefined. */
export const ifTraceable = (report: Report.Report): Report.BroadcastReport | undefined =>
  Report.isBroadcast(report) && whyUntraceable(report) === undefined ? report : undefined
