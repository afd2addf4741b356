/**
 * Completes an operation from its reply, in the same way for every workload.
 */
import type { RawBody } from "../../../node/protocol/Wire.ts"
import type { Operation } from "../../history/History.ts"
import { codeOfError } from "../../history/OperationCause.ts"
import type { Asked, Circumstances } from "./Session.ts"

/** The workload's operation, with the code of an error reply. A user's own `conclude` need not record that code. */
export const conclude = <Op extends Operation>(
  asked: Asked<Op>,
  circumstances: Circumstances,
  reply: RawBody | undefined
): Op => {
  const operation = asked.conclude(circumstances, reply)
  const lacksCode = reply?.["type"] === "error" && operation.ending !== "ok" && operation.errorCode === undefined
  if (!lacksCode) return operation
  const errorCode = codeOfError(reply)
  // A copy loses the private fields of a user's class, so only a frozen operation is copied.
  const isSet = Reflect.set(operation, "errorCode", errorCode)
  return isSet ? operation : Object.setPrototypeOf({ ...operation, errorCode }, Object.getPrototypeOf(operation))
}
