/**
 * The errors that are answers: a missing key, a failed compare-and-set, a conflict. They show that a node works, although
 * Maelstrom counts their requests as failed.
 */
import * as Arr from "effect/Array"
import * as Predicate from "effect/Predicate"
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

const unconditionalTypes: ReadonlySet<string> = new Set(["echo", "generate", "broadcast", "add", "read"])

/** Whether a request has no precondition and needs no leader: those of echo, ids, sets and counters. Only lin-kv's `read` has a key. */
export const mustSucceed = ({ f, request }: Operation): boolean =>
  unconditionalTypes.has(f) && !Predicate.hasProperty(request, "key")

/** Whether the workload expects an error with this code. */
export const isExpected = (operation: Operation, code: unknown): boolean =>
  !mustSucceed(operation) &&
  ((operation.ending === "fail" && expectedCodes.has(code)) || (typeof code === "number" && code >= firstCustomCode))

/** The operations that ended with an expected error. */
export const find = ({
  operations,
  transmissions
}: Pick<History, "operations" | "transmissions">): ReadonlySet<Operation> => {
  const errors = transmissions.filter(({ type }) => type === "error")
  // A client has one request at a time, so both lists of a client are in time order.
  const errorsOf = new Map(
    Object.entries(Arr.groupBy(errors, ({ dest }) => dest)).map(([client, same]) => [client, same.toReversed()])
  )
  const codeOf = ({ client, completed, invoked }: Operation): unknown => {
    const later = errorsOf.get(client) ?? []
    while ((later.at(-1)?.sent ?? Infinity) < invoked) later.pop()
    const error = (later.at(-1)?.sent ?? Infinity) <= completed ? later.pop() : undefined
    return error && bodyOf(error)["code"]
  }
  return new Set(operations.filter((one) => one.ending !== "ok" && isExpected(one, codeOf(one))))
}
