/**
 * Maelstrom's `txn-list-append`: transactions that read lists and append to them.
 *
 * @module
 * @since 0.2.0
 */
import * as ListAppend from "../checker/txn/ListAppend.ts"
import * as Transactions from "./Transactions.ts"

export type { ConsistencyModel, TransactionsOptions } from "./Transactions.ts"

/**
 * Maelstrom's `txn-list-append`: valid if the transactions satisfy the consistency models. It finds more anomalies than
 * `txn-rw-register`, because a list reveals the order of all appends to it.
 *
 * @category workloads
 * @since 0.2.0
 */
export const txnListAppend = Transactions.make("txn-list-append", "append", ListAppend.analyze)
