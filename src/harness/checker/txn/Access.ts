/**
 * How transactions read and write keys, whatever the values are.
 */
import { key as identity, type Value } from "../../../protocol/Value.ts"
import type { Anomaly } from "../Anomaly.ts"
import { steps, type Transaction } from "./Transactions.ts"

/** What one transaction did with one key. */
export interface Access {
  readonly key: Value
  /** What it read before it wrote; undefined if it did not, null if the key was missing. */
  read: Value | undefined
  /** What it wrote last; undefined if nothing. */
  written: Value | undefined
}

/** What a transaction did with each key. */
export const accesses = (transaction: Transaction): ReadonlyArray<Access> => {
  const byKey = new Map<string, Access>()
  for (const [f, key, value] of steps(transaction)) {
    const name = identity(key)
    const access: Access = byKey.get(name) ?? { key, read: undefined, written: undefined }
    byKey.set(name, access)
    if (f !== "r") access.written = value
    else if (access.written === undefined && access.read === undefined) access.read = value
  }
  return [...byKey.values()]
}

/** A value that was written, or an element that was appended. */
export interface Written {
  readonly transaction: Transaction
  /** Whether the same transaction wrote another one after it. */
  isReplaced: boolean
}

/** Who wrote what. */
export class Writes {
  /** Values that were written to one key twice, so that nobody can tell which of the two a read shows. */
  readonly repeated: Array<Anomaly> = []
  readonly #byKey = new Map<string, Map<string, Written>>()

  constructor(transactions: ReadonlyArray<Transaction>) {
    for (const transaction of transactions) {
      const last = new Map<string, Written>()
      for (const [f, key, value] of steps(transaction)) {
        if (f === "r") continue
        const name = identity(key)
        const values = this.#byKey.get(name) ?? new Map<string, Written>()
        this.#byKey.set(name, values)
        const before = values.get(identity(value))
        const isRefused = transaction.ending === "fail"
        // What was refused left nothing behind, so a read shows the other one.
        if (before !== undefined && before.transaction.ending !== "fail" && !isRefused) {
          this.repeated.push({
            name: "duplicate-writes",
            text: `${identity(value)} was written to key ${name} twice, so no read tells which it shows`,
            requests: [before.transaction, transaction]
          })
        }
        const replaced = last.get(name)
        if (replaced !== undefined) replaced.isReplaced = true
        const written: Written = { transaction, isReplaced: false }
        if (before === undefined || !isRefused) values.set(identity(value), written)
        last.set(name, written)
      }
    }
  }

  /** Who wrote this value to this key. */
  find(key: Value, value: Value): Written | undefined {
    return this.#byKey.get(identity(key))?.get(identity(value))
  }
}

/** Transactions that read the same version of a key and wrote the key, so that one did not see what the other did. */
export const lostUpdates = (transactions: ReadonlyArray<Transaction>): ReadonlyArray<Anomaly> => {
  const updates = new Map<string, Array<Transaction>>()
  for (const transaction of transactions) {
    if (transaction.ending !== "ok") continue
    for (const { key, read, written } of accesses(transaction)) {
      if (read === undefined || written === undefined) continue
      const name = `key ${identity(key)}, where each had read ${identity(read)}`
      const same = updates.get(name)
      if (same === undefined) updates.set(name, [transaction])
      else same.push(transaction)
    }
  }
  return [...updates].flatMap(([where, requests]) =>
    requests.length < 2
      ? []
      : [{ name: "lost-update", text: `these wrote ${where}, so all updates but one are lost`, requests }]
  )
}
