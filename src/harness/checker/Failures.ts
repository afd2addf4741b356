/**
 * Explains why operations did not succeed. A program that never replies, or only sends replies that the workload cannot
 * decode, violates no rule of the checker. So the verdict has to report these failures separately.
 */
import * as Arr from "effect/Array"
import type { History, Operation, OperationCause } from "../history/History.ts"
import { causeOf, isTimedOut, neverCompleted } from "../history/OperationCause.ts"
import { isPending } from "../history/Pending.ts"
import * as Unanswered from "../history/Unanswered.ts"
import * as Words from "../../node/text/Words.ts"
import * as ExpectedErrors from "./ExpectedErrors.ts"
import * as Finding from "./Finding.ts"

/** Whether an operation sent a request. A client that crashes on purpose is an operation too, but sends nothing. */
export const isRequest = (operation: Operation): boolean => causeOf(operation) !== "client-crash"

const ms = (time: number): string => `${Words.number(time)} ms`

/** Describes an operation that did not succeed as #1: its node, its time and its cause. */
export const describe = (operation: Operation): string => {
  const { cause, completed, f, invoked, node, reason } = operation
  // `causeOf` also says "error" where a history does not record why an operation ended.
  const gotError = cause === "error" && reason !== neverCompleted
  const outcome: Record<OperationCause, string> = {
    timeout: `got no reply within ${ms(completed - invoked)}`,
    error: `${gotError ? "got an error" : "ended without success"}: ${reason}`,
    "malformed-reply": `got a malformed reply: ${reason}`,
    "client-crash": "is a client that crashes on purpose, which Maelstrom counts as a failed request"
  }
  return `#1, ${f} to ${node} at ${ms(invoked)}, ${outcome[causeOf(operation)]}`
}

/** The clause that names the other nodes of which a finding holds too; empty if there are none. */
export const asAt = (nodes: ReadonlyArray<string>): string =>
  nodes.length === 0 ? "" : ` (as at ${Words.shortList(nodes)})`

/** The operations that did not succeed. */
export const unsuccessful = (operations: ReadonlyArray<Operation>): ReadonlyArray<Operation> =>
  operations.filter(({ ending }) => ending !== "ok")

/** Whether a run was aborted before its final reads had completed, or was aborted and has no final reads. */
export const isAbortedEarly = (history: History): boolean => {
  const { failures = [], nodes } = history
  return (
    history.isAbortedEarly ?? (failures.length > 0 && (nodes.length === 0 || nodesWithoutFinalRead(history).length > 0))
  )
}

/**
 * The operations of each request type that never succeeded. In a run that was aborted early, expected errors do not
 * count: the first few `cas` requests of a run usually all fail, because their keys do not exist yet.
 */
const neverSucceeded = (history: History): ReadonlyArray<Arr.NonEmptyReadonlyArray<Operation>> => {
  const excused = isAbortedEarly(history) ? ExpectedErrors.find(history) : undefined
  const operations = history.operations.filter((one) => excused?.has(one) !== true)
  return Object.values(Arr.groupBy(operations, ({ f }) => f)).filter(
    (same) => isRequest(same[0]) && same.every(({ ending }) => ending !== "ok")
  )
}

type Exchanges = Pick<History, "operations" | "silences" | "transmissions" | "unended">

/** What the node did instead of replying properly, as a clause to append; empty if the history does not show it. */
const mistakeClause = (history: Exchanges, operation: Operation): string => {
  const instead = Unanswered.explainOperation(history, operation)
  return instead === undefined ? "" : `; ${operation.node} ${instead}`
}

/** Finds the request types that never succeeded. */
export const findNeverSucceeded = (history: History): ReadonlyArray<Finding.Finding> =>
  neverSucceeded(history).flatMap((same) =>
    Finding.report(
      `never-succeeded: ${same[0].f}, ${causeOf(same[0])}`,
      same,
      (one) => ({
        // No fault explains a malformed reply.
        category: causeOf(one) === "malformed-reply" ? "safety" : "inconclusive",
        text: `no ${one.f} succeeded: ${describe(one)}${mistakeClause(history, one)}`,
        operations: [one]
      }),
      1
    )
  )

/** The kind of finding for a cluster that does not answer again after its faults. */
export const stuck = "stuck"

/**
 * Reports the first liveness probe that was never answered. The finding also cites the workload's request at which that
 * node stopped answering requests of the same type.
 */
export const findStuck = (history: History): ReadonlyArray<Finding.Finding> => {
  const { operations, recovery } = history
  const [probe] = recovery?.hanging ?? []
  if (recovery === undefined || probe === undefined) return []
  const nodes = Words.shortList(Arr.dedupe(recovery.hanging.map(({ node }) => node)))
  const expected = ExpectedErrors.find(history)
  const same = operations.filter(({ f, node }) => f === probe.f && node === probe.node)
  const first = same[same.findLastIndex((one) => one.ending === "ok" || expected.has(one)) + 1]
  const since = first === undefined ? "" : `; ${probe.node} has answered no ${probe.f} since #2`
  return Finding.report(stuck, [probe], () => ({
    category: "liveness",
    text: `${nodes} did not answer again in ${Words.number((probe.completed - recovery.since) / 1000)} s of retries, without any fault: ${describe(probe)}${since}`,
    operations: first === undefined ? [probe] : [probe, first]
  }))
}

/** Finds malformed replies to request types that succeeded at other times. The network never causes them. */
export const findMalformedReplies = (operations: ReadonlyArray<Operation>): ReadonlyArray<Finding.Finding> => {
  const succeeded = new Set(operations.flatMap(({ ending, f }) => (ending === "ok" ? [f] : [])))
  return Finding.reportByKind(
    unsuccessful(operations).filter((one) => succeeded.has(one.f) && causeOf(one) === "malformed-reply"),
    ({ f }) => `malformed-reply: ${f}`,
    (one) => ({ text: describe(one), operations: [one] }),
    1
  )
}

/** Finds the nodes that answered no request while others did. That violates no rule of Maelstrom's. */
export const findUnresponsiveNodes = (operations: ReadonlyArray<Operation>): ReadonlyArray<Finding.Finding> => {
  const requests = operations.filter(isRequest)
  const answering = new Set(requests.flatMap((one) => (isTimedOut(one) ? [] : [one.node])))
  const unanswered = answering.size === 0 ? [] : requests.filter(({ node }) => !answering.has(node))
  const names = Words.shortList([...new Set(unanswered.map(({ node }) => node))])
  return Finding.report(
    "unresponsive-node",
    unanswered,
    (one) => ({ text: `${names} answered no request in time; the first is #1`, operations: [one] }),
    1
  )
}

/**
 * Finds the first late reply, if clients tolerate late replies. If they do not, the reply is dropped, and is reported
 * as a message to an unknown destination.
 */
export const findLateReply = (history: History): ReadonlyArray<Finding.Finding> => {
  const found = Unanswered.firstLateReply(history)
  if (found === undefined || found.answer.fate._tag === "Dropped") return []
  const { answer, request } = found
  const node = answer.by ?? answer.src
  const where = answer.line === undefined ? "" : `, in line ${Words.number(answer.line)} of its output`
  const wasPaused = history.faults.some(
    ({ fault, from, to }) =>
      fault._tag === "Pause" && fault.nodes.includes(node) && from < answer.sent && to > request.sent
  )
  return Finding.report("late-reply", [found], () => ({
    text: `${node} ${wasPaused ? "was paused, and " : ""}answered #1 too late, after ${ms(answer.sent - request.sent)}${where}`,
    operations: history.operations.filter(({ client }) => client === request.src).slice(-1)
  }))
}

/** The kind of finding for a node that was never sent its final read, or whose final read was open at an abort. */
export const noFinalRead = "no-final-read"

/** The name of the findings for final reads that did not succeed. Their kinds add the cause. */
export const finalReadFailed = "final-read-failed"

/**
 * Reports that the final reads of these nodes did not succeed. The first node of each reason comes first, and names the
 * others. Those get findings too, because two reads that time out may have waited for different things.
 */
export const findFailedFinalReads = (
  nodes: ReadonlyArray<string>,
  operations: ReadonlyArray<Operation>
): ReadonlyArray<Finding.Finding> => {
  const finals = new Map(operations.flatMap((one) => (one.final && !isPending(one) ? [[one.node, one] as const] : [])))
  const groups = Object.values(Arr.groupBy(nodes, (node) => `reason ${finals.get(node)?.reason}`))
  const others = groups.flatMap((same) => same.slice(1)).filter((node) => finals.has(node))
  return Finding.reportByKind(
    [...groups, ...others.map(Arr.of)].map(([node, ...rest]) => ({ node, rest, read: finals.get(node) })),
    ({ read }) => (read === undefined ? noFinalRead : `${finalReadFailed}: ${causeOf(read)}`),
    ({ node, read, rest }) =>
      read === undefined
        ? { text: `the last read of ${Words.shortList([node, ...rest])} was never made` }
        : {
            category: "liveness",
            text: `the last read of ${node} did not succeed${asAt(rest)}: ${describe(read)}`,
            operations: [read]
          }
  )
}

/** The nodes whose final read did not succeed, so that their contents are unknown. */
export const nodesWithoutFinalRead = ({
  nodes,
  operations
}: Pick<History, "nodes" | "operations">): ReadonlyArray<string> => {
  const read = new Set(operations.flatMap(({ ending, final, node }) => (final && ending === "ok" ? [node] : [])))
  return nodes.filter((node) => !read.has(node))
}
