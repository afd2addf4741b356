/**
 * Maelstrom's `txn-rw-register`: transactions that read and write registers.
 *
 * @module
 * @since 0.2.0
 */
import * as RwRegister from "../checker/txn/RwRegister.ts"
import * as Transactions from "./Transactions.ts"

export type { ConsistencyModel, TransactionsOptions } from "./Transactions.ts"

const messages = Transactions.messages("w")

/**
 * A transaction: `["r", key, null]` reads a register, and `["w", key, value]` writes it.
 *
 * @category schemas
 * @since 0.14.0
 */
export const Txn = messages.Txn
/**
 * The reply to a `txn`: the same micro-operations, where each read has its value, or `null` for a key without one.
 *
 * @category schemas
 * @since 0.14.0
 */
export const TxnOk = messages.TxnOk

/**
 * Maelstrom's `txn-rw-register`: valid if the transactions satisfy the consistency models, as far as reads reveal. A
 * blind write, to a key that the transaction has not read, does not reveal which version it replaced.
 *
 * @category workloads
 * @since 0.2.0
 */
export const txnRwRegister = Transactions.make("txn-rw-register", "w", RwRegister.analyze)
