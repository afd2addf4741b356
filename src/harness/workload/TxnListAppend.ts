/**
 * Maelstrom's `txn-list-append`: transactions that read lists and append to them.
 *
 * @module
 * @since 0.2.0
 */
import * as ListAppend from "../checker/txn/ListAppend.ts"
import * as Transactions from "./Transactions.ts"

export type { ConsistencyModel, TransactionsOptions } from "./Transactions.ts"

const messages = Transactions.messages("append")

/**
 * A transaction: `["r", key, null]` reads a list, and `["append", key, value]` appends to it.
 *
 * @category schemas
 * @since 0.14.0
 */
export const Txn = messages.Txn
/**
 * The reply to a `txn`: the same micro-operations, where each read has its list, or `null` for an empty list.
 *
 * @category schemas
 * @since 0.14.0
 */
export const TxnOk = messages.TxnOk

/**
 * Maelstrom's `txn-list-append`: valid if the transactions satisfy the consistency models. It finds more anomalies than
 * `txn-rw-register`, because a list reveals the order of all appends to it.
 *
 * @category workloads
 * @since 0.2.0
 */
export const txnListAppend = Transactions.make("txn-list-append", "append", ListAppend.analyze)
