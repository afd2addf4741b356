/**
 * Finds the nodes that stopped answering for good, without any fault. Maelstrom calls such a run valid, because a
 * request that times out violates no rule of a checker.
 *
 * The rule sends no requests of its own, so it must not mistake a node that is slow, idle or disturbed for one that
 * hangs. Any reply is a sign of life, even a late one or an error.
 */
import * as Arr from "effect/Array"
import type { NodeId } from "../../node/protocol/Message.ts"
import { number } from "../../node/text/Words.ts"
import type { History, Operation } from "../history/History.ts"
import { isTimedOut } from "../history/OperationCause.ts"
import * as Unanswered from "../history/Unanswered.ts"
import { asAt, isRequest } from "./Failures.ts"
import * as Finding from "./Finding.ts"

/** The kind of finding for a node that hangs. */
export const kind = "hung-node"

/** How long before the end of the run the last reply must have been. */
const minUnansweredMs = 10_000

/**
 * Whether timeouts prove nothing in this run, or are judged elsewhere. After a fault a correct node may back off for
 * long, and only liveness probes wait for that. An abort has cut the run short, and is a failure of its own.
 */
const isExempt = ({ failures = [], faults, overload, skipsHungNodes = false }: History): boolean =>
  skipsHungNodes || faults.length > 0 || overload !== undefined || failures.length > 0

/** The proof that a node hangs. */
interface Hang {
  readonly node: NodeId
  readonly lastReplyAt: number
  /** Two requests since the last reply. The second began after the first had timed out. */
  readonly timeouts: readonly [Operation, Operation]
}

const lastCompleted = (operations: ReadonlyArray<Operation>): number =>
  operations.reduce((last, { completed }) => Math.max(last, completed), -Infinity)

/**
 * The latest time of a node's last reply at which the node can count as hung. The quiet period may have no requests,
 * and then proves nothing. So the clients must also have waited in vain for 5 s, or for half of a shorter run.
 */
const latestHangAt = (endAt: number, lastCompletedAt: number): number =>
  Math.min(endAt - minUnansweredMs, lastCompletedAt - Math.min(minUnansweredMs, lastCompletedAt) / 2)

/** The hang of the node that got these requests, if it last replied at `lastReplyAt`, and no later than `latestAt`. */
const findHang = (requests: ReadonlyArray<Operation>, lastReplyAt: number, latestAt: number): Hang | undefined => {
  if (lastReplyAt > latestAt) return undefined
  const unanswered = requests.filter((one) => isTimedOut(one) && one.invoked >= lastReplyAt)
  const [first] = unanswered
  const second = unanswered.find((one) => one !== first && one.invoked >= (first?.completed ?? Infinity))
  return first && second && { node: first.node, lastReplyAt, timeouts: [first, second] }
}

/** Finds the nodes that had answered, and then answered nothing until the end of the run. */
export const find = (history: History): ReadonlyArray<Finding.Finding> => {
  if (isExempt(history)) return []
  const { lastRequestsAt, operations, silences = [] } = history
  const ignored = new Set(silences.map(({ node }) => node))
  const endAt = Math.max(lastRequestsAt, lastCompleted(operations))
  const latestAt = latestHangAt(endAt, lastCompleted(operations))
  const lastTimelyReplyAt = (requests: ReadonlyArray<Operation>): number =>
    lastCompleted(requests.filter((one) => !isTimedOut(one)))
  const asked = Map.groupBy(
    operations.filter((one) => isRequest(one) && !ignored.has(one.node)),
    ({ node }) => node
  )
  // Only the messages show late replies. They are searched only if some node is suspected.
  const suspects = [...asked.values()].filter((requests) => findHang(requests, lastTimelyReplyAt(requests), latestAt))
  if (suspects.length === 0) return []
  const repliedAt = Unanswered.lastReplyTimes(history, suspects.flat().filter(isTimedOut))
  const hangs = suspects.flatMap((requests) => {
    const lastReplyAt = requests.reduce(
      (last, { client }) => Math.max(last, repliedAt.get(client) ?? -Infinity),
      lastTimelyReplyAt(requests)
    )
    // A node that never answered gets the warning `unresponsive-node` instead.
    return lastReplyAt === -Infinity ? [] : Arr.fromNullishOr(findHang(requests, lastReplyAt, latestAt))
  })
  // The node that stopped first comes first, because the others may be waiting for it.
  const sorted = hangs.toSorted((a, b) => a.lastReplyAt - b.lastReplyAt)
  const describe = ({ lastReplyAt, node, timeouts }: Hang): Finding.Occurrence => ({
    category: "liveness",
    text:
      `${node} stopped answering, without any fault${asAt(sorted.slice(1).map((other) => other.node))}: ` +
      `no request to it got a reply from ${number(lastReplyAt)} ms until the run ended at ${number(endAt)} ms; ` +
      "#1 timed out, and then #2",
    operations: timeouts
  })
  return Finding.report(kind, sorted, describe, 1)
}
