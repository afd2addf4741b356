/**
 * Expected errors are normal results of a request: a missing key, a failed compare-and-set, a conflict. They show that
 * a node works, although Maelstrom counts their requests as failed.
 */
import { ErrorCode } from "../../node/protocol/Message.ts"
import type { History, Operation } from "../history/History.ts"
import { bodyOf } from "../history/Transmissions.ts"

const expectedCodes: ReadonlySet<unknown> = new Set([
  ErrorCode.keyDoesNotExist,
  ErrorCode.keyAlreadyExists,
  ErrorCode.preconditionFailed,
  ErrorCode.txnConflict
])

/** Maelstrom leaves the codes from this one on to applications. */
const firstCustomCode = 1000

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

/** Whether the workload expects an error with this code. */
export const isExpected = ({ mustSucceed = false }: Policy, operation: Operation, code: unknown): boolean =>
  !mustSucceed &&
  ((operation.ending === "fail" && expectedCodes.has(code)) || (typeof code === "number" && code >= firstCustomCode))

/** Adds the policy of its workload to a history, for {@link find}. */
export const withPolicy = <Op extends Operation>(history: History<Op>, { mustSucceed }: Policy): History<Op> & Policy =>
  mustSucceed === true ? { ...history, mustSucceed } : history

/** The error codes of a saved history, which has no messages to take them from. */
export interface SavedCodes {
  readonly errorCodes?: ReadonlyMap<Operation, unknown>
}

/** The operations that ended with an expected error, each with the code of its error. */
export const find = (
  run: Pick<History, "operations" | "transmissions"> & Policy & SavedCodes
): ReadonlyMap<Operation, unknown> => {
  const { errorCodes, operations, transmissions } = run
  const errors = transmissions.filter(({ type }) => type === "error")
  // A client has one request at a time, so both lists of a client are in time order.
  const errorsOf = Map.groupBy(errors.toReversed(), ({ dest }) => dest)
  const codeOf = ({ client, completed, invoked }: Operation): unknown => {
    const later = errorsOf.get(client) ?? []
    while ((later.at(-1)?.sent ?? Infinity) < invoked) later.pop()
    const error = (later.at(-1)?.sent ?? Infinity) <= completed ? later.pop() : undefined
    return error && bodyOf(error)["code"]
  }
  const failed = operations.filter(({ ending }) => ending !== "ok")
  const withCodes = failed.map((one) => [one, errorCodes?.get(one) ?? codeOf(one)] as const)
  return new Map(withCodes.filter(([one, code]) => isExpected(run, one, code)))
}
