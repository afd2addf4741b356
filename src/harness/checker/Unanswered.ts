/**
 * Finds the requests that got no answer in a run without faults. Only workloads in which no request has a precondition
 * or needs a leader have this rule. A late reply is an answer, and so is error 0 (timeout).
 */
import { constFalse } from "effect/Function"
import { ErrorCode } from "../../node/protocol/Message.ts"
import { plural } from "../../node/text/Words.ts"
import type { History, Operation } from "../history/History.ts"
import { causeOf, isTimedOut } from "../history/OperationCause.ts"
import { describe } from "./Failures.ts"
import * as Finding from "./Finding.ts"

/** Reports the first request of each cause. `isReported` says which requests the workload's checker reports itself. */
export const find = (
  { lateOutcomes, operations, silences = [] }: History,
  isReported: (operation: Operation) => boolean = constFalse
): ReadonlyArray<Finding.Finding> => {
  // Only the driver knows that a run had no faults, and that a reply never came.
  if (lateOutcomes === undefined) return []
  const ignored = new Set(silences.map(({ node }) => node))
  // If no request of a type succeeded, `never-succeeded` says so.
  const served = new Set(operations.flatMap(({ ending, f }) => (ending === "ok" ? [f] : [])))
  const unanswered = [...operations.filter((one) => !isTimedOut(one) && !isReported(one)), ...lateOutcomes].filter(
    ({ ending, errorCode, f, final, node }) =>
      served.has(f) && ending !== "ok" && errorCode !== ErrorCode.timeout && !final && !ignored.has(node)
  )
  return [...Map.groupBy(unanswered, causeOf)].flatMap(([cause, same]) =>
    Finding.report(
      `unanswered: ${cause}`,
      same,
      (first) => ({
        category: cause === "timeout" ? "liveness" : "availability",
        text:
          `${plural(same.length, "request", "requests")} did not succeed, although the run had no fault: ` +
          `${describe(first)}${cause === "timeout" ? ", nor later" : ""}`,
        operations: [first]
      }),
      1
    )
  )
}
