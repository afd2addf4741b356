/**
 * A transaction and its steps.
 */
import type { Value } from "../../../node/protocol/Value.ts"
import type { Operation } from "../../history/History.ts"

/**
 * A micro-operation of a transaction: `["r", key, value read]`, `["w", key, value]` or `["append", key, element]`.
 *
 * @category models
 * @since 0.2.0
 */
export type TxnStep = readonly [f: string, key: Value, value: Value]

/**
 * A transaction and its outcome. Its steps are those of the reply, which include the values read, or of the request if
 * there is no reply.
 *
 * @category models
 * @since 0.2.0
 */
export type Transaction = Operation<
  { readonly type: "txn"; readonly txn: ReadonlyArray<TxnStep> },
  { readonly type: "txn_ok"; readonly txn: ReadonlyArray<TxnStep> }
>

/** The steps of a transaction. */
export const steps = (transaction: Transaction): ReadonlyArray<TxnStep> =>
  transaction.ending === "ok" ? transaction.reply.txn : transaction.request.txn
