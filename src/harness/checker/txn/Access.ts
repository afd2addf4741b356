/**
 * Which keys transactions read and write: the analysis that the register and list-append checkers share.
 */
import { key as canonical, type Value } from "../../../node/protocol/Value.ts"
import type { Anomaly } from "../Anomaly.ts"
import { steps, type Transaction } from "./Steps.ts"

/** A transaction's external read and final write of one key. */
export interface Access {
  readonly key: Value
  /** Its external read, before any write of its own; undefined if there is none, null if the key was missing. */
  read: Value | undefined
  /** Its final write; undefined if there is none. */
  written: Value | undefined
}

/** Computes a transaction's external read and final write of each key. */
export const accesses = (transaction: Transaction): ReadonlyArray<Access> => {
  const byKey = new Map<string, Access>()
  for (const [f, key, value] of steps(transaction)) {
    const access = byKey.getOrInsert(canonical(key), { key, read: undefined, written: undefined })
    if (f !== "r") access.written = value
    else if (access.written === undefined && access.read === undefined) access.read = value
  }
  return [...byKey.values()]
}

/** A value that was written, or an element that was appended. */
export interface Written {
  readonly transaction: Transaction
  /** Whether it is an intermediate write: the same transaction wrote the key again later. */
  isIntermediate: boolean
}

/** An index from key and value to the transaction that wrote it. */
export class WriteIndex {
  /** Values written to the same key twice, so that a read does not identify its writer. */
  readonly repeated: Array<Anomaly> = []
  readonly #byKey = new Map<string, Map<string, Written>>()

  constructor(transactions: ReadonlyArray<Transaction>) {
    for (const transaction of transactions) {
      const last = new Map<string, Written>()
      for (const [f, key, value] of steps(transaction)) {
        if (f === "r") continue
        const name = canonical(key)
        const values = this.#byKey.getOrInsertComputed(name, () => new Map())
        const before = values.get(canonical(value))
        const isFailed = transaction.ending === "fail"
        // A failed transaction has no effect, so a read of this value saw the other write.
        if (before !== undefined && before.transaction.ending !== "fail" && !isFailed) {
          this.repeated.push({
            name: "duplicate-writes",
            text: `${canonical(value)} was written to key ${name} twice, so a read does not identify its writer`,
            requests: [before.transaction, transaction]
          })
        }
        const replaced = last.get(name)
        if (replaced !== undefined) replaced.isIntermediate = true
        const written: Written = { transaction, isIntermediate: false }
        if (before === undefined || !isFailed) values.set(canonical(value), written)
        last.set(name, written)
      }
    }
  }

  /** Finds the write of this value to this key. */
  find(key: Value, value: Value): Written | undefined {
    return this.#byKey.get(canonical(key))?.get(canonical(value))
  }
}

/**
 * Finds lost updates: transactions that read the same version of a key and then wrote it, so that one missed the
 * other's write.
 */
export const findLostUpdates = (transactions: ReadonlyArray<Transaction>): ReadonlyArray<Anomaly> => {
  const updates = new Map<string, Array<Transaction>>()
  for (const transaction of transactions) {
    if (transaction.ending !== "ok") continue
    for (const { key, read, written } of accesses(transaction)) {
      if (read === undefined || written === undefined) continue
      const name = `key ${canonical(key)}, where each had read ${canonical(read)}`
      updates.getOrInsert(name, []).push(transaction)
    }
  }
  return [...updates].flatMap(([where, requests]) =>
    requests.length < 2
      ? []
      : [{ name: "lost-update", text: `these wrote ${where}, so all updates but one are lost`, requests }]
  )
}
