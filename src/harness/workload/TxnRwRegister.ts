/**
 * Maelstrom's `txn-rw-register`: transactions that read and write registers.
 *
 * @module
 * @since 0.2.0
 */
import * as RwRegister from "../checker/txn/RwRegister.ts"
import * as Transactions from "./Transactions.ts"

export type { ConsistencyModel, TransactionsOptions } from "./Transactions.ts"

/**
 * Maelstrom's `txn-rw-register`: valid if the transactions satisfy the consistency models, as far as reads reveal. A
 * blind write, to a key that the transaction has not read, does not reveal which version it replaced.
 *
 * @category workloads
 * @since 0.2.0
 */
export const txnRwRegister = Transactions.make("txn-rw-register", "w", RwRegister.analyze)
