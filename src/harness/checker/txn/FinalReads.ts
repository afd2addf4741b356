/**
 * The final reads of transactions. A model that is weaker than strict serializability lets any read be stale, so it
 * passes a store that never replicates. After the run, every node therefore reads the same keys. The nodes must agree,
 * and must show a value for each key that has an acknowledged write.
 */
import * as Arr from "effect/Array"
import { key as canonical, type Value } from "../../../node/protocol/Value.ts"
import type { History, Operation } from "../../history/History.ts"
import { type Anomaly, toFindings } from "../Anomaly.ts"
import * as Failures from "../Failures.ts"
import type { Finding } from "../Finding.ts"
import { accesses, type WriteIndex } from "./Access.ts"
import { isMissing } from "./Reads.ts"
import { steps, type Transaction } from "./Steps.ts"

/** How many keys are read. A longer run has more, and reading them all would take as long as the run. */
const maxKeys = 200

/** A key that may have been written. */
interface Written {
  readonly key: Value
  /** Its last acknowledged writer, if the key must have a value. */
  readonly writer: Transaction | undefined
}

/** By their canonical forms, in order of their first writes. */
const findWritten = (operations: ReadonlyArray<Transaction>): ReadonlyMap<string, Written> => {
  const written = new Map<string, Written>()
  // Only a script can write null, after which the key may be missing.
  const erased = new Map<string, Written>()
  for (const transaction of operations.filter(({ ending }) => ending !== "fail")) {
    for (const [f, key, value] of transaction.request.txn) {
      if (f === "r") continue
      const name = canonical(key)
      written.set(name, { key, writer: transaction.ending === "ok" ? transaction : written.get(name)?.writer })
      if (isMissing(value)) erased.set(name, { key, writer: undefined })
    }
  }
  return new Map([...written, ...erased])
}

/** What one node shows for a key. A missing list and an empty list are both null. */
interface Shown {
  readonly read: Transaction
  readonly value: Value
}

const shownBy = (read: Transaction, key: Value): Shown => {
  const name = canonical(key)
  const value = steps(read).find((step) => canonical(step[1]) === name)?.[2] ?? null
  return { read, value: isMissing(value) ? null : value }
}

/** Compares what the nodes show for one key. */
const compare = ({ key, writer }: Written, shown: ReadonlyArray<Shown>): ReadonlyArray<Anomaly> => {
  const [first] = shown
  if (first === undefined) return []
  const name = canonical(key)
  const other = shown.find(({ value }) => canonical(value) !== canonical(first.value))
  if (other !== undefined) {
    const text =
      `the nodes still differ in key ${name} after the run: #1 at ${first.read.node} shows ${canonical(first.value)}, ` +
      `and #2 at ${other.read.node} shows ${canonical(other.value)}`
    return [{ name: "divergent-key", category: "convergence", text, requests: [first.read, other.read] }]
  }
  if (first.value !== null || writer === undefined) return []
  const text = `key ${name} is lost: #1 at ${writer.node} wrote it, but after the run no node has it, as #2 shows`
  return [{ name: "lost-key", category: "convergence", text, requests: [writer, first.read] }]
}

const compareAll = (written: Written, reads: ReadonlyArray<Transaction>): ReadonlyArray<Anomaly> =>
  compare(
    written,
    reads.map((read) => shownBy(read, written.key))
  )

/** The keys of one final read. */
export interface Choice {
  readonly keys: ReadonlyArray<Value>
  /** How many of the keys are wrong in these reads, one from each node. */
  readonly countWrong: (reads: ReadonlyArray<Transaction>) => number
}

/** The most keys that one committed transaction has read from the store, but at least 1. */
const countMostReads = (operations: ReadonlyArray<Transaction>): number =>
  operations
    .filter(({ ending }) => ending === "ok")
    .map((transaction) => accesses(transaction).filter(({ read }) => read !== undefined).length)
    .reduce((most, count) => Math.max(most, count), 1)

/**
 * Chooses keys evenly from all parts of the run, in groups of at most `maxLength`. No group has more keys than a
 * transaction of the run has read, because a node that fetches keys one by one may miss its own deadline with more.
 */
export const choose = (operations: ReadonlyArray<Transaction>, maxLength: number): ReadonlyArray<Choice> => {
  const length = Math.min(maxLength, countMostReads(operations))
  const all = [...findWritten(operations).values()]
  const count = Math.min(maxKeys, all.length)
  // The first and the last key are always among them.
  const indexOf = (place: number): number => Math.round((place * (all.length - 1)) / Math.max(1, count - 1))
  const chosen = Array.from({ length: count }, (_, place) => all[indexOf(place)] ?? []).flat()
  return Arr.chunksOf(chosen, length).map((group) => ({
    keys: group.map(({ key }) => key),
    countWrong: (reads) => group.flatMap((written) => compareAll(written, reads)).length
  }))
}

/** Finds a value, or an element of a list, that no transaction wrote. */
const findGarbage = (read: Transaction, writes: WriteIndex): ReadonlyArray<Anomaly> =>
  steps(read).flatMap(([, key, value]): ReadonlyArray<Anomaly> => {
    const isWritten = (part: Value): boolean => writes.find(key, part) !== undefined
    if (isMissing(value) || isWritten(value) || (Array.isArray(value) && value.every(isWritten))) return []
    const text = `#1 read ${canonical(value)} of key ${canonical(key)} after the run, which nobody wrote`
    return [{ name: "no-writer-of-value", text, requests: [read] }]
  })

const isTransaction = (operation: Operation): operation is Transaction => operation.f === "txn"

/** Checks the final reads, if the run has made any. */
export const find = ({ epilogue, operations }: History<Transaction>, writes: WriteIndex): ReadonlyArray<Finding> => {
  const attempts = epilogue?.reads.filter(isTransaction) ?? []
  if (attempts.length === 0) return []
  const reads = attempts.filter(({ ending }) => ending === "ok")
  const failed = attempts.filter(({ ending }) => ending !== "ok")
  const readsByKey = new Map<string, Array<Transaction>>()
  for (const read of reads) {
    for (const [, key] of read.request.txn) readsByKey.getOrInsert(canonical(key), []).push(read)
  }
  const anomalies = [
    ...reads.flatMap((read) => findGarbage(read, writes)),
    ...findWritten(operations)
      .entries()
      .flatMap(([name, written]) => compareAll(written, readsByKey.get(name) ?? []))
  ]
  const unread = [...new Set(failed.map(({ node }) => node))]
  return [
    ...toFindings(anomalies, "safety"),
    ...Failures.findFailedFinalReads(
      unread,
      failed.map((read) => ({ ...read, final: true }))
    )
  ]
}
