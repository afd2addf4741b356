/**
 * Explains why operations did not succeed. A program that never replies, or only sends replies that the workload cannot
 * decode, violates no rule of the checker. So the verdict has to report these failures separately.
 */
import * as Arr from "effect/Array"
import { type History, left, type Operation } from "../history/History.ts"
import * as Unanswered from "../history/Unanswered.ts"
import * as Words from "../../text/Words.ts"

/** For each request type that never succeeded, explains the outcome of its first operation. */
export const explainNeverSucceeded = (
  history: Pick<History, "operations" | "transmissions" | "unended">
): ReadonlyArray<string> =>
  Object.values(Arr.groupBy(history.operations, ({ f }) => f)).flatMap((same) => {
    const [first] = same
    const { f, node, reason } = first
    if (reason === undefined || reason === left || same.some(({ ending }) => ending === "ok")) return []
    const instead = Unanswered.explainOperation(history, first)
    return [
      `no request ${f} succeeded; the first, to ${node}: ${reason}${instead === undefined ? "" : `; ${node} ${instead}`}`
    ]
  })

/** Explains why the final reads of these nodes did not succeed, one line per reason. */
export const explainFailedFinalReads = (
  nodes: ReadonlyArray<string>,
  operations: ReadonlyArray<Operation>
): ReadonlyArray<string> => {
  const reasons = new Map(operations.flatMap(({ final, node, reason }) => (final ? [[node, reason] as const] : [])))
  const same = Arr.groupBy(nodes, (node) => reasons.get(node) ?? "it was never made")
  return Words.truncateLines(
    Object.entries(same).map(
      ([reason, names]) => `the last read of ${Words.shortList(names)} did not succeed: ${reason}`
    ),
    "reasons why last reads did not succeed"
  )
}
