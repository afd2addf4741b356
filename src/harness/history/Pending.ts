/**
 * Pending operations: requests that were still open when their run was aborted. As in Jepsen, their outcome is unknown.
 *
 * A checker needs them, because a read may show what a pending write has written. They have neither succeeded nor
 * failed, so a history keeps them apart from its `operations`, and no count of requests includes them.
 */
import type { History, Operation } from "./History.ts"

/** The outcome of a pending operation. It has no `cause`, unlike an error that a node has sent with the same text. */
export const outcome = {
  ending: "info",
  reply: undefined,
  reason: "open when the run was aborted",
  cause: undefined
} as const

/** Whether an operation is pending. This also recognizes one that was read from `operations.jsonl`. */
export const isPending = ({ cause, ending, reason }: Operation): boolean =>
  reason === outcome.reason && cause === undefined && ending === "info"

/** The completed and the pending operations of a history, in order of invocation. */
export const allOperations = <Op extends Operation>({ operations, pending = [] }: History<Op>): ReadonlyArray<Op> => {
  if (pending.length === 0) return operations
  // The same workload has made both lists. `History` says why the type of `pending` does not show that.
  return [...operations, ...(pending as ReadonlyArray<Op>)].toSorted((a, b) => a.invoked - b.invoked)
}

/**
 * Moves the pending operations of a history into its `operations`, as a checker needs them. If the caller has already
 * added them there, they are not added again, because a checker would take each copy for another request.
 */
export const merge = <Op extends Operation>(history: History<Op>): History<Op> => {
  const { operations, pending = [] } = history
  if (pending.length === 0) return history
  return { ...history, operations: operations.some(isPending) ? operations : allOperations(history), pending: [] }
}
