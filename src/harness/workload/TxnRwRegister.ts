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
 * Maelstrom's `txn-rw-register`: valid if the transactions can have happened in an order that the consistency models allow, as
 * far as reads tell. After a write of a key that the transaction has not read, nobody can tell which value it replaced.
 *
 * @category workloads
 * @since 0.2.0
 */
export const txnRwRegister = Transactions.make("txn-rw-register", "w", RwRegister.find)
