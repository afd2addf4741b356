/**
 * The rules for reads that Elle lacks. No consistency model lets a read show a value that nobody had written, or hide
 * its own transaction's write, although Elle checks that only under the stronger models.
 */
import { firstIndexWhere } from "../../../node/collections/Sorted.ts"
import { key as canonical, type Value } from "../../../node/protocol/Value.ts"
import { type Anomaly, toFindings } from "../Anomaly.ts"
import type { Finding } from "../Finding.ts"
import type { Judgement } from "../Judgement.ts"
import { accesses, type WriteIndex } from "./Access.ts"
import { steps, type Transaction } from "./Steps.ts"
import type { Analysis } from "./Transactions.ts"

/** Whether a read shows no value: a missing register, or a missing or empty list. */
export const isMissing = (value: Value | undefined): boolean =>
  value === undefined || value === null || (Array.isArray(value) && value.length === 0)

/** Finds a read that shows nothing for a key that its own transaction has written. */
const findHiddenWrite = (transaction: Transaction): ReadonlyArray<Anomaly> => {
  const written = new Map<string, Value>()
  for (const [f, key, value] of steps(transaction)) {
    const name = canonical(key)
    if (f !== "r") written.set(name, value)
    else if (isMissing(value) && !isMissing(written.get(name))) {
      const text = `#1 read ${canonical(value)} of key ${name}, although it had written that key before`
      return [{ name: "internal", text, requests: [transaction] }]
    }
  }
  return []
}

/** Finds a read that shows a value whose writer began only after the read had ended. */
const findEarlyRead = (transaction: Transaction, writes: WriteIndex): ReadonlyArray<Anomaly> => {
  for (const [f, key, value] of steps(transaction)) {
    // A list grows at its end, so its last element is the newest.
    const shown = Array.isArray(value) ? (value.at(-1) ?? null) : value
    const writer = f === "r" && shown !== null ? writes.find(key, shown)?.transaction : undefined
    if (writer === undefined || writer.invoked <= transaction.completed) continue
    const text = `#1 read ${canonical(shown)} of key ${canonical(key)}, which #2 wrote only later`
    return [{ name: "no-writer-of-value", text, requests: [transaction, writer] }]
  }
  return []
}

/** The committed writers of one key in order of invocation, each with the one that ended first from there on. */
type Writers = ReadonlyArray<{ readonly invoked: number; readonly first: Transaction }>

const indexWriters = (committed: ReadonlyArray<Transaction>): ReadonlyMap<string, Writers> => {
  const byKey = new Map<string, Array<Writers[number]>>()
  for (const transaction of committed.toSorted((a, b) => b.invoked - a.invoked)) {
    for (const { key, written } of accesses(transaction)) {
      if (written === undefined) continue
      const later = byKey.getOrInsert(canonical(key), [])
      const { first = transaction } = later.at(-1) ?? {}
      later.push({ invoked: transaction.invoked, first: first.completed < transaction.completed ? first : transaction })
    }
  }
  return new Map(byKey.entries().map(([name, writers]) => [name, writers.toReversed()]))
}

/**
 * Finds the stale reads of registers, which strict serializability forbids: the writer of the value was acknowledged
 * before another writer of the key began, and that one was acknowledged before the reader began. Elle infers no order
 * between blind writes, so it misses them.
 */
const findStaleReads = (committed: ReadonlyArray<Transaction>, writes: WriteIndex): ReadonlyArray<Anomaly> => {
  const writersByKey = indexWriters(committed)
  return committed.flatMap((reader) =>
    accesses(reader).flatMap(({ key, read = null }): ReadonlyArray<Anomaly> => {
      const writer = read === null ? undefined : writes.find(key, read)?.transaction
      if (writer?.ending !== "ok") return []
      const writers = writersByKey.get(canonical(key)) ?? []
      const overwriter = writers[firstIndexWhere(writers, ({ invoked }) => invoked > writer.completed)]?.first
      if (overwriter === undefined || overwriter.completed >= reader.invoked) return []
      const text =
        `#3 read ${canonical(read)} of key ${canonical(key)}, which #1 wrote, although #2 wrote that key after #1 had ` +
        "ended, and had ended before #3 began"
      return [{ name: "stale-read", text, requests: [writer, overwriter, reader] }]
    })
  )
}

const isGarbageRead = (name: string): boolean => name === "no-writer-of-value" || name === "unexpected-element"

/** Whether a transaction has read a value that nobody wrote, even if the checked models let that pass. */
export const hasGarbageRead = ({ findings = [] }: Judgement): boolean =>
  findings.some(({ kind }) => isGarbageRead(kind))

/**
 * Finds the wrong reads that `result`, the verdict of the consistency models, does not report already.
 * `forbidsStaleReads` is for registers under strict serializability.
 */
export const find = (analysis: Analysis, result: Judgement, forbidsStaleReads: boolean): ReadonlyArray<Finding> => {
  const reported = new Set(result.anomalies?.map(({ name }) => name))
  // If replies have wrong steps, a write may only be missing from its reply.
  if (reported.has("wrong-steps")) return []
  const { anomalies, included, unknown, writes } = analysis
  const committed = included.filter(({ ending }) => ending === "ok")
  const garbage = [
    ...anomalies.filter(({ name }) => isGarbageRead(name)),
    // A value that was written twice does not identify its writer.
    ...(unknown === undefined ? committed.flatMap((one) => findEarlyRead(one, writes)) : [])
  ]
  const found = [
    ...(hasGarbageRead(result) ? [] : garbage),
    ...committed.flatMap(findHiddenWrite),
    ...(forbidsStaleReads && unknown === undefined ? findStaleReads(committed, writes) : [])
  ]
  return toFindings(
    found.filter(({ name }) => !reported.has(name)),
    "safety"
  )
}
