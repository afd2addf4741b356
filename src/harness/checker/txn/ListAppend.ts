/**
 * The list-append checker: infers the version order of each key, as Elle does.
 *
 * No element is appended twice, and a read shows all elements in order. So the longest list read gives the order of the
 * appends, and those that it lacks came after it.
 */
import { isComposite, key as canonical, type Value } from "../../../node/protocol/Value.ts"
import { findLostUpdates, WriteIndex } from "./Access.ts"
import type { Anomaly } from "../Anomaly.ts"
import { steps, type Transaction } from "./Steps.ts"
import type { Analysis, Version } from "./Transactions.ts"
import { VersionIndex } from "./VersionIndex.ts"

type List = ReadonlyArray<Value>

/** The elements that a read shows; none if the key was missing. */
const elements = (value: Value): List => (Array.isArray(value) ? value : [])

const equal = (a: Value | undefined, b: Value | undefined): boolean =>
  a === b || (a !== undefined && b !== undefined && isComposite(a) && isComposite(b) && canonical(a) === canonical(b))

const isPrefix = (list: List, of: List): boolean => list.every((element, index) => equal(element, of[index]))

/** A transaction's own view of a list: its last read, if any, and its appends since. */
interface OwnView {
  readonly read: Value | undefined
  readonly appended: Array<Value>
}

const isConsistentWith = ({ appended, read }: OwnView, shown: Value): boolean => {
  const list = elements(shown)
  const before = list.length - appended.length
  const endsWithAppends = before >= 0 && appended.every((element, index) => equal(element, list[before + index]))
  // A missing list may later be read as empty, but not the other way round.
  if (appended.length === 0) return read === undefined || read === null || canonical(read) === canonical(shown)
  return endsWithAppends && (read === undefined || (before === elements(read).length && isPrefix(elements(read), list)))
}

/**
 * Finds reads that contradict their own transaction (`internal`, `future-read`) or see an intermediate state of another
 * (G1b).
 */
const findReadAnomalies = (transaction: Transaction, writes: WriteIndex): ReadonlyArray<Anomaly> => {
  const anomalies: Array<Anomaly> = []
  const lists = new Map<string, OwnView>()
  let isConsistent = true
  const all = steps(transaction)
  for (const [index, [f, key, value]] of all.entries()) {
    const name = canonical(key)
    if (f !== "r") {
      lists.getOrInsert(name, { read: undefined, appended: [] }).appended.push(value)
      continue
    }
    const view = lists.get(name)
    const shown = `#1 read ${canonical(value)} of key ${name}`
    if (isConsistent && view !== undefined && !isConsistentWith(view, value)) {
      isConsistent = false
      const text = `${shown}, which does not follow from what it had read or appended before`
      anomalies.push({ name: "internal", text, requests: [transaction] })
    }
    lists.set(name, { read: value, appended: [] })
    const list = elements(value)
    const later = all.slice(index + 1).filter((step) => step[0] !== "r" && equal(step[1], key))
    for (const [, , element] of later) {
      if (!list.some((one) => equal(one, element))) continue
      const text = `${shown}, although it appended ${canonical(element)} only later`
      anomalies.push({ name: "future-read", text, requests: [transaction] })
    }
    const last = list.at(-1)
    const written = last === undefined ? undefined : writes.find(key, last)
    if (written?.isIntermediate !== true || written.transaction === transaction) continue
    const text = `${shown}, although #2 had appended more to it`
    anomalies.push({ name: "G1b", text, requests: [transaction, written.transaction] })
  }
  return anomalies
}

/** One read of a list. */
interface Read {
  readonly transaction: Transaction
  readonly list: List
}

/** All reads of one key. */
interface Reads {
  readonly key: Value
  longest: Read
  readonly all: Array<Read>
}

const nonEmptyReads = (transactions: ReadonlyArray<Transaction>): Iterable<Reads> => {
  const byKey = new Map<string, Reads>()
  for (const transaction of transactions) {
    if (transaction.ending !== "ok") continue
    for (const [f, key, value] of transaction.reply.txn) {
      const list = elements(value)
      if (f !== "r" || list.length === 0) continue
      const read = { transaction, list }
      const reads = byKey.getOrInsert(canonical(key), { key, longest: read, all: [] })
      reads.all.push(read)
      if (list.length > reads.longest.list.length) reads.longest = read
    }
  }
  return byKey.values()
}

/** Finds duplicate elements, aborted reads (G1a) and dirty updates in one list. */
const findElementAnomalies = (key: Value, { list, transaction }: Read, writes: WriteIndex): ReadonlyArray<Anomaly> => {
  const anomalies: Array<Anomaly> = []
  const seen = new Set<string>()
  const name = canonical(key)
  let aborted: Transaction | undefined
  for (const element of list) {
    const shown = canonical(element)
    if (seen.has(shown)) {
      const text = `#1 read ${shown} twice in key ${name}`
      anomalies.push({ name: "duplicate-elements", text, requests: [transaction] })
    }
    seen.add(shown)
    const writer = writes.find(key, element)?.transaction
    if (writer?.ending === "fail") {
      const text = `#1 read ${shown} in key ${name}, though #2, which appended it, failed`
      anomalies.push({ name: "G1a", text, requests: [transaction, writer] })
      aborted = writer
    }
    if (writer?.ending === "ok" && aborted !== undefined) {
      const text = `#1 shows in key ${name} that #3 appended ${shown} after an element of #2, which failed`
      anomalies.push({ name: "dirty-update", text, requests: [transaction, aborted, writer] })
      aborted = undefined
    }
  }
  return anomalies
}

/** Finds an element of a list that no transaction appended. */
const findUnexpectedElement = (key: Value, { list, transaction }: Read, writes: WriteIndex): ReadonlyArray<Anomaly> => {
  const element = list.find((one) => writes.find(key, one) === undefined)
  if (element === undefined) return []
  const text = `#1 read ${canonical(element)} in key ${canonical(key)}, which nobody appended`
  return [{ name: "unexpected-element", text, requests: [transaction] }]
}

/** Appends a vertex to an ascending list, unless it is already the last. */
const pushUnique = (vertices: Array<number>, vertex: number): void => {
  if (vertices.at(-1) !== vertex) vertices.push(vertex)
}

/** Builds the versions of all lists from the known append order of each key. */
const buildVersions = (
  included: ReadonlyArray<Transaction>,
  orders: ReadonlyMap<string, List>
): ReadonlyArray<Version> => {
  const versions = new VersionIndex()
  const before = new Map<string, { readonly element: Value }>()
  for (const [name, order] of orders) {
    for (const [index, element] of order.entries()) {
      before.set(`${name} ${canonical(element)}`, { element: order[index - 1] ?? null })
    }
  }
  for (const [vertex, transaction] of included.entries()) {
    for (const [f, key, value] of steps(transaction)) {
      if (f === "r") {
        if (transaction.ending === "ok") pushUnique(versions.get(key, elements(value).at(-1) ?? null).readers, vertex)
        continue
      }
      const name = canonical(key)
      const previous = before.get(`${name} ${canonical(value)}`) ?? {
        element: orders.get(name)?.at(-1) ?? null
      }
      versions.get(key, value).writer = vertex
      pushUnique(versions.get(key, previous.element).overwriters, vertex)
    }
  }
  return versions.all()
}

/** Removes duplicates from a list, keeping the first occurrence. */
const distinct = (list: List): List => [...new Map(list.map((element) => [canonical(element), element])).values()]

/**
 * The append order of each key that got exactly one append, which is known without a read. Other keys map to an empty
 * order.
 */
const singleAppendOrders = (included: ReadonlyArray<Transaction>): ReadonlyMap<string, List> => {
  const appends = new Map<string, List>()
  for (const transaction of included) {
    for (const [f, key, value] of steps(transaction)) {
      if (f !== "r") appends.set(canonical(key), appends.has(canonical(key)) ? [] : [value])
    }
  }
  return appends
}

/** Infers the versions in a list-append history, and finds the anomalies that need no cycle search. */
export const analyze = (transactions: ReadonlyArray<Transaction>): Analysis => {
  const writes = new WriteIndex(transactions)
  const included = transactions.filter(({ ending }) => ending !== "fail")
  const orders = new Map(singleAppendOrders(included))
  const anomalies: Array<Anomaly> = transactions.flatMap((one) =>
    one.ending === "ok" ? findReadAnomalies(one, writes) : []
  )
  const unknown = [...writes.repeated]
  for (const { all, key, longest } of nonEmptyReads(transactions)) {
    orders.set(canonical(key), distinct(longest.list))
    // Only the longest list gives the order, so an unexpected element in any other list leaves the order known.
    unknown.push(...findUnexpectedElement(key, longest, writes))
    anomalies.push(...findElementAnomalies(key, longest, writes))
    // A prefix of the longest list has no elements that were not checked already.
    const others = all.filter(({ list }) => !isPrefix(list, longest.list))
    const [other] = others
    if (other === undefined) continue
    const text = `#1 and #2 read the elements of key ${canonical(key)} in orders that exclude each other`
    anomalies.push({ name: "incompatible-order", text, requests: [other.transaction, longest.transaction] })
    for (const one of others) {
      anomalies.push(...findElementAnomalies(key, one, writes).filter(({ name }) => name !== "dirty-update"))
      anomalies.push(...findUnexpectedElement(key, one, writes))
    }
  }
  return {
    included,
    writes,
    versions: buildVersions(included, orders),
    futureReaders: [],
    anomalies: [...anomalies, ...findLostUpdates(transactions)],
    unknown: unknown[0]
  }
}
