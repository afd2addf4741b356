/**
 * Expected errors are normal results of a request: a missing key, a failed compare-and-set, a conflict. They show that
 * a node works, although Maelstrom counts their requests as failed.
 */
import { ErrorCode } from "../../node/protocol/Message.ts"
import type { History, Operation } from "../history/History.ts"

const expectedCodes: ReadonlySet<unknown> = new Set([
  ErrorCode.keyDoesNotExist,
  ErrorCode.keyAlreadyExists,
  ErrorCode.preconditionFailed,
  ErrorCode.txnConflict
])

/** Maelstrom leaves the codes from this one on to applications. */
export const firstCustomCode = 1000

/** A workload's policy on which errors are expected. */
export interface Policy {
  /**
   * Whether every node must serve every request, because no request has a precondition or needs a leader. If false, an
   * error such as "key does not exist" counts as a sign that the node works. If true, no error does. Default: false.
   *
   * @since 0.5.0
   */
  readonly mustSucceed?: boolean | undefined
}

/** Whether an operation ended with an error that its workload expects. */
export const isExpected = ({ mustSucceed = false }: Policy, { ending, errorCode }: Operation): boolean =>
  !mustSucceed &&
  ending !== "ok" &&
  ((ending === "fail" && expectedCodes.has(errorCode)) || (errorCode ?? 0) >= firstCustomCode)

/** Adds the policy of its workload to a history, for {@link find}. */
export const withPolicy = <Op extends Operation>(history: History<Op>, { mustSucceed }: Policy): History<Op> & Policy =>
  mustSucceed === true ? { ...history, mustSucceed } : history

/** The operations that ended with an expected error. */
export const find = (run: Pick<History, "operations"> & Policy): ReadonlySet<Operation> =>
  new Set(run.operations.filter((operation) => isExpected(run, operation)))
