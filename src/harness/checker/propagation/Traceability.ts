/**
 * Decides whether the values of a broadcast run can be traced through its messages.
 *
 * The trace takes the fields `message` and `messages` for values. If nodes gossip in a format of their own, the figures
 * that rest on the trace would be wrong: a correct cluster of five nodes may have a coverage of 20 %. So the report of
 * such a run has none of these figures.
 */
import { constTrue } from "effect/Function"
import { key, type Value } from "../../../node/protocol/Value.ts"
import { shorten } from "../../../node/text/Untrusted.ts"
import type { History } from "../../history/History.ts"
import { type BroadcastOperation, lastReads } from "./LastReads.ts"
import type { Finding } from "../Finding.ts"
import * as SharedState from "../SharedState.ts"
import { carriages, type Courses } from "./Propagation.ts"

/** A broadcast run, with the trace of its messages. */
interface Run {
  readonly courses: Courses
  readonly history: History<BroadcastOperation>
  readonly verdict: {
    readonly set: { readonly unexpected: ReadonlyArray<Value> }
    readonly findings?: ReadonlyArray<Finding>
  }
}

/** What a node must do so that its values can be traced. */
export const advice = 'to trace values, send one value in "message", or a list in "messages"'

const maxValueChars = 40

const mayBeBatch = (value: Value): boolean => value !== null && typeof value === "object"

const describe = (value: Value): string => {
  if (!mayBeBatch(value)) return `the value ${shorten(key(value), maxValueChars)}`
  return Array.isArray(value) ? "a list" : "an object"
}

/**
 * The reason if messages between nodes carry a value that no client broadcast and no read shows, such as a batch.
 * `isRelevant` selects the values to check. Default: all.
 */
const checkMessages = (
  { courses, history, verdict }: Run,
  isRelevant: (value: Value) => boolean = constTrue
): string | undefined => {
  // Hop 0 is a delivery by a client. The operations are not enough, because they lack liveness probes and the
  // requests pending at an abort.
  const suspects = [...courses.byKey].filter(
    ([, { carried, lessons }]) => carried > 0 && ![...lessons.values()].some(({ hop }) => hop === 0)
  )
  if (suspects.length === 0) return undefined
  const broadcast = history.operations.flatMap((one) => (one.f === "broadcast" ? [one.request.message] : []))
  const known = new Set([...broadcast, ...verdict.set.unexpected].map(key))
  const [, unknown] = suspects.find(([id, { value }]) => isRelevant(value) && !known.has(id)) ?? []
  return unknown && `nodes sent ${describe(unknown.value)} that no client broadcast; ${advice}`
}

/** Whether a node has refused a message with this value. For the trace, such a message delivers nothing. */
const hasRefused = (history: History, node: string, id: string): boolean =>
  history.transmissions.some(({ src, type }) => src === node && type === "error") &&
  carriages(history).some(
    ({ transmission: { dest, fate }, values }) =>
      dest === node && fate._tag === "Delivered" && values.some((value) => value.id === id)
  )

/** The reason if a node's last read shows a value that no message has delivered to that node. */
const checkReads = ({ courses, history, verdict }: Run): string | undefined => {
  const partial = [...courses.byKey].filter(([, { lessons }]) => lessons.size < history.nodes.length)
  // A single node has no gossip that the trace could miss.
  if (history.nodes.length === 1 || partial.length === 0) return undefined
  for (const { node: index, shown } of lastReads(history)) {
    const node = history.nodes[index] ?? ""
    const undelivered = partial.find(([id, { lessons }]) => shown.has(id) && !lessons.has(node))
    if (undelivered === undefined) continue
    // Advice on the fields of messages would mislead.
    if (verdict.findings?.some(({ kind }) => kind === SharedState.kind) === true)
      return "nodes got values without a message"
    const [id, { value }] = undelivered
    return hasRefused(history, node, id)
      ? `${node} has ${describe(value)}, although it answered the message with a definite error; ` +
          "to trace values, keep only those that the node accepts, or answer with error 13"
      : `${node} has ${describe(value)}, which was in neither "message" nor "messages" of any message ` +
          `that reached it (case matters: "Messages" is another field); ${advice}`
  }
  return undefined
}

/** Why the values of a run cannot be traced, and what to change; undefined if they can be traced. */
export const whyUntraceable = (run: Run): string | undefined => checkMessages(run) ?? checkReads(run)

/**
 * Like {@link whyUntraceable}, for the one value with this key. Its trace is right if it reaches every node. Otherwise
 * the trace says why nodes never learned the value, which holds only if the trace fits the reads, and no batch can
 * have hidden the value.
 */
export const whyValueUntraceable = (run: Run, id: string): string | undefined => {
  const course = run.courses.byKey.get(id)
  if (course === undefined || course.lessons.size === run.history.nodes.length) return undefined
  return checkMessages(run, mayBeBatch) ?? checkReads(run)
}
