/**
 * What is known of the versions of lists to which transactions append.
 *
 * No element is appended twice, and a read shows all elements in their order. So the longest list that was read is the order
 * of all appends, but for those that it does not show: they came after it.
 */
import { isComposite, key as identity, type Value } from "../../../protocol/Value.ts"
import { lostUpdates, Writes } from "./Access.ts"
import type { Anomaly } from "../Anomaly.ts"
import { type Findings, steps, type Transaction, type Version } from "./Transactions.ts"

type List = ReadonlyArray<Value>

/** The elements that a read shows; none if the key was missing. */
const elements = (value: Value): List => (Array.isArray(value) ? value : [])

const equal = (a: Value | undefined, b: Value | undefined): boolean =>
  a === b || (a !== undefined && b !== undefined && isComposite(a) && isComposite(b) && identity(a) === identity(b))

const isPrefix = (list: List, of: List): boolean => list.every((element, place) => equal(element, of[place]))

/** What a transaction knows of a list: what it read last, if it did, and what it has appended since. */
interface Known {
  readonly read: Value | undefined
  readonly appended: Array<Value>
}

const fits = ({ appended, read }: Known, shown: Value): boolean => {
  const list = elements(shown)
  const before = list.length - appended.length
  const endsRightly = before >= 0 && appended.every((element, place) => equal(element, list[before + place]))
  // A list that is missing may be read as an empty one later, but not the other way round.
  if (appended.length === 0) return read === undefined || read === null || identity(read) === identity(shown)
  return endsRightly && (read === undefined || (before === elements(read).length && isPrefix(elements(read), list)))
}

/** Reads that contradict the same transaction, or that show the last append of a transaction only in part. */
const wrongReads = (transaction: Transaction, writes: Writes): ReadonlyArray<Anomaly> => {
  const anomalies: Array<Anomaly> = []
  const lists = new Map<string, Known>()
  let isConsistent = true
  const all = steps(transaction)
  for (const [place, [f, key, value]] of all.entries()) {
    const name = identity(key)
    const known = lists.get(name)
    if (f !== "r") {
      if (known === undefined) lists.set(name, { read: undefined, appended: [value] })
      else known.appended.push(value)
      continue
    }
    const shown = `#1 read ${identity(value)} of key ${name}`
    if (isConsistent && known !== undefined && !fits(known, value)) {
      isConsistent = false
      const text = `${shown}, which does not follow from what it had read or appended before`
      anomalies.push({ name: "internal", text, requests: [transaction] })
    }
    lists.set(name, { read: value, appended: [] })
    const list = elements(value)
    const later = all.slice(place + 1).filter((step) => step[0] !== "r" && equal(step[1], key))
    for (const [, , element] of later) {
      if (!list.some((one) => equal(one, element))) continue
      const text = `${shown}, although it appended ${identity(element)} only later`
      anomalies.push({ name: "future-read", text, requests: [transaction] })
    }
    const last = list.at(-1)
    const written = last === undefined ? undefined : writes.find(key, last)
    if (written?.isReplaced !== true || written.transaction === transaction) continue
    const text = `${shown}, although #2 had appended more to it`
    anomalies.push({ name: "G1b", text, requests: [transaction, written.transaction] })
  }
  return anomalies
}

/** A list of a key that a transaction read. */
interface Read {
  readonly transaction: Transaction
  readonly list: List
}

/** What was read of one key. */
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
      const reads = byKey.get(identity(key))
      if (reads === undefined) byKey.set(identity(key), { key, longest: read, all: [read] })
      else {
        reads.all.push(read)
        if (list.length > reads.longest.list.length) reads.longest = read
      }
    }
  }
  return byKey.values()
}

/** What one list shows that no list may. */
const wrongElements = (key: Value, { list, transaction }: Read, writes: Writes): ReadonlyArray<Anomaly> => {
  const anomalies: Array<Anomaly> = []
  const seen = new Set<string>()
  const name = identity(key)
  let refused: Transaction | undefined
  for (const element of list) {
    const shown = identity(element)
    if (seen.has(shown)) {
      const text = `#1 read ${shown} twice in key ${name}`
      anomalies.push({ name: "duplicate-elements", text, requests: [transaction] })
    }
    seen.add(shown)
    const writer = writes.find(key, element)?.transaction
    if (writer?.ending === "fail") {
      const text = `#1 read ${shown} in key ${name}, though #2, which appended it, was refused`
      anomalies.push({ name: "G1a", text, requests: [transaction, writer] })
      refused = writer
    }
    if (writer?.ending === "ok" && refused !== undefined) {
      const text = `#1 shows in key ${name} that #3 appended ${shown} to what #2 had left behind, which was refused`
      anomalies.push({ name: "dirty-update", text, requests: [transaction, refused, writer] })
      refused = undefined
    }
  }
  return anomalies
}

/** An element of the longest list that nobody appended. */
const unexpected = ({ key, longest: { list, transaction } }: Reads, writes: Writes): ReadonlyArray<Anomaly> => {
  const element = list.find((one) => writes.find(key, one) === undefined)
  if (element === undefined) return []
  const text = `#1 read ${identity(element)} in key ${identity(key)}, which nobody appended, so the order is unknown`
  return [{ name: "unexpected-element", text, requests: [transaction] }]
}

/** A version of a list, named by its last element. */
interface Seen extends Version {
  writer: number | undefined
  readonly readers: Array<number>
  readonly overwriters: Array<number>
}

/** Adds a node to a list that grows in the order of nodes, unless it is there. */
const note = (nodes: Array<number>, node: number): void => {
  if (nodes.at(-1) !== node) nodes.push(node)
}

/** The versions of all lists, given the order in which the elements of each were appended as far as it is known. */
const versionsOf = (counted: ReadonlyArray<Transaction>, orders: ReadonlyMap<string, List>): ReadonlyArray<Seen> => {
  const versions = new Map<string, Seen>()
  const at = (key: Value, value: Value): Seen => {
    const name = `${identity(key)} ${identity(value)}`
    const found = versions.get(name)
    if (found !== undefined) return found
    const made: Seen = { key, value, writer: undefined, readers: [], overwriters: [] }
    versions.set(name, made)
    return made
  }
  const before = new Map<string, { readonly element: Value }>()
  for (const [name, order] of orders) {
    for (const [place, element] of order.entries()) {
      before.set(`${name} ${identity(element)}`, { element: order[place - 1] ?? null })
    }
  }
  for (const [node, transaction] of counted.entries()) {
    for (const [f, key, value] of steps(transaction)) {
      if (f === "r") {
        if (transaction.ending === "ok") note(at(key, elements(value).at(-1) ?? null).readers, node)
        continue
      }
      const name = identity(key)
      const previous = before.get(`${name} ${identity(value)}`) ?? { element: orders.get(name)?.at(-1) ?? null }
      at(key, value).writer = node
      note(at(key, previous.element).overwriters, node)
    }
  }
  return [...versions.values()]
}

/** The elements of a list, each where it stands first. */
const distinct = (list: List): List => [...new Map(list.map((element) => [identity(element), element])).values()]

/** The one element that was ever appended, by the names of the keys where there is no other. */
const loneAppends = (counted: ReadonlyArray<Transaction>): ReadonlyMap<string, List> => {
  const appends = new Map<string, List>()
  for (const transaction of counted) {
    for (const [f, key, value] of steps(transaction)) {
      if (f !== "r") appends.set(identity(key), appends.has(identity(key)) ? [] : [value])
    }
  }
  return appends
}

/** What the history of transactions on lists tells. */
export const find = (transactions: ReadonlyArray<Transaction>): Findings => {
  const writes = new Writes(transactions)
  const counted = transactions.filter(({ ending }) => ending !== "fail")
  const orders = new Map(loneAppends(counted))
  const anomalies: Array<Anomaly> = transactions.flatMap((one) => (one.ending === "ok" ? wrongReads(one, writes) : []))
  const unknown = [...writes.repeated]
  for (const reads of nonEmptyReads(transactions)) {
    const { all, key, longest } = reads
    orders.set(identity(key), distinct(longest.list))
    unknown.push(...unexpected(reads, writes))
    anomalies.push(...wrongElements(key, longest, writes))
    // The elements of all other reads stand in the longest list.
    const others = all.filter(({ list }) => !isPrefix(list, longest.list))
    const [other] = others
    if (other === undefined) continue
    const text = `#1 and #2 read the elements of key ${identity(key)} in orders that exclude each other`
    anomalies.push({ name: "incompatible-order", text, requests: [other.transaction, longest.transaction] })
    for (const one of others) {
      anomalies.push(...wrongElements(key, one, writes).filter(({ name }) => name !== "dirty-update"))
    }
  }
  return {
    counted,
    versions: versionsOf(counted, orders),
    early: [],
    anomalies: [...anomalies, ...lostUpdates(transactions)],
    unknown: unknown[0]
  }
}
