/**
 * Finds the keys that a store has lost. Jepsen drops every failed operation and every read that found nothing, so a
 * node that forgets all its keys is linearizable for it. But no request removes a key: once a write is acknowledged,
 * the key exists for good.
 */
import { ErrorCode } from "../../../node/protocol/Message.ts"
import { key as canonical } from "../../../node/protocol/Value.ts"
import * as Finding from "../Finding.ts"
import { type RegisterOperation, written } from "./Linearizability.ts"

/** The kind of finding for a key that is missing after a write. */
export const kind = "lost-key"

/** The proof that a key was lost. */
interface Loss {
  readonly write: RegisterOperation
  readonly miss: RegisterOperation
}

/** Whether a `read` or a `cas` got error 20. */
export const isRefusedAsMissing = ({ errorCode, f }: RegisterOperation): boolean =>
  f !== "write" && errorCode === ErrorCode.keyDoesNotExist

const readsNull = (operation: RegisterOperation): boolean =>
  operation.f === "read" && operation.ending === "ok" && operation.reply.value === null

/**
 * The first `read` or `cas` that missed a key, although it began after a write was acknowledged. The operations are
 * those of one key, in order of invocation.
 */
export const findLoss = (operations: ReadonlyArray<RegisterOperation>): ReadonlyArray<Loss> => {
  const writes = operations
    .filter(({ ending, f }) => f !== "read" && ending === "ok")
    .toSorted((a, b) => a.completed - b.completed)
  const existsSince = writes[0]?.completed ?? Infinity
  // Some nodes show a missing key as null. Only a script can write null, which makes such a read right.
  const isNullMissing = operations.every((one) => written(one) !== canonical(null))
  const miss = operations.find(
    (one) => one.invoked > existsSince && (isRefusedAsMissing(one) || (isNullMissing && readsNull(one)))
  )
  const write = miss && writes.findLast(({ completed }) => completed < miss.invoked)
  return miss === undefined || write === undefined ? [] : [{ write, miss }]
}

const describe = ({ miss, write }: Loss): Finding.Occurrence => ({
  category: "safety",
  text:
    `key ${canonical(miss.request.key)} is lost: #1 at ${write.node} wrote it, but #2 at ${miss.node} began after ` +
    `that was acknowledged, and ${readsNull(miss) ? "read null" : "got error 20 (key does not exist)"}`,
  operations: [write, miss]
})

/** Reports these losses. */
export const report = (losses: ReadonlyArray<Loss>): ReadonlyArray<Finding.Finding> =>
  Finding.report(kind, losses, describe)
