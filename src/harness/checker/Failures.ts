/**
 * Why requests did not succeed, in sentences. A program that answers nothing, or answers everything in a way that the workload
 * does not understand, breaks no rule of the workload. So a run must say what became of its requests.
 */
import * as Arr from "effect/Array"
import { type History, left, type Operation } from "../history/History.ts"
import * as Unanswered from "../history/Unanswered.ts"
import * as Words from "../../text/Words.ts"

/** For each type of request that never succeeded, what became of the first one. */
export const neverSucceeded = (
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

/** For nodes whose last read did not succeed, why not. */
export const unread = (nodes: ReadonlyArray<string>, operations: ReadonlyArray<Operation>): ReadonlyArray<string> => {
  const reasons = new Map(operations.flatMap(({ final, node, reason }) => (final ? [[node, reason] as const] : [])))
  const same = Arr.groupBy(nodes, (node) => reasons.get(node) ?? "it was never made")
  return Words.truncateLines(
    Object.entries(same).map(
      ([reason, names]) => `the last read of ${Words.shortList(names)} did not succeed: ${reason}`
    ),
    "reasons why last reads did not succeed"
  )
}
