/**
 * What is known of the versions of registers: values that transactions read and write as a whole.
 *
 * A read shows who wrote the value, but not what was there before. So the order of versions is known only where a transaction
 * read one and wrote another, and every version comes after the missing one. Elle looks no further either: after writes
 * without a read, stale and fractured reads pass.
 */
import { key as identity, type Value } from "../../../protocol/Value.ts"
import { accesses, lostUpdates, Writes } from "./Access.ts"
import type { Anomaly } from "../Anomaly.ts"
import { type Findings, steps, type Transaction, type Version } from "./Transactions.ts"

/** Reads that contradict what the same transaction read or wrote before, or show what was never committed. */
const wrongReads = (transaction: Transaction, writes: Writes): ReadonlyArray<Anomaly> => {
  const anomalies: Array<Anomaly> = []
  const last = new Map<string, Value>()
  let isConsistent = true
  for (const [f, key, value] of steps(transaction)) {
    const name = identity(key)
    const shown = identity(value)
    const expected = last.get(name) ?? null
    last.set(name, value)
    if (f !== "r") continue
    if (isConsistent && expected !== null && identity(expected) !== shown) {
      isConsistent = false
      const text = `#1 read ${shown} of key ${name}, although it had read or written ${identity(expected)} before`
      anomalies.push({ name: "internal", text, requests: [transaction] })
    }
    const written = writes.find(key, value)
    if (written === undefined && value !== null) {
      const text = `#1 read ${shown} of key ${name}, which nobody wrote`
      anomalies.push({ name: "no-writer-of-value", text, requests: [transaction] })
    }
    if (written === undefined || written.transaction === transaction) continue
    const requests = [transaction, written.transaction]
    if (written.transaction.ending === "fail") {
      anomalies.push({
        name: "G1a",
        text: `#1 read ${shown} of key ${name}, though #2, which wrote it, was refused`,
        requests
      })
    }
    if (written.isReplaced) {
      anomalies.push({
        name: "G1b",
        text: `#1 read ${shown} of key ${name}, which #2 wrote and replaced itself`,
        requests
      })
    }
  }
  return anomalies
}

/** What the transactions had to do with one version of a key. */
interface Seen extends Version {
  writer: number | undefined
  readonly readers: Array<number>
  readonly overwriters: Array<number>
  /** The version that the writer had read. */
  before: Seen | undefined
}

/** The versions that come before themselves, if there is such a circle. Each version comes after at most one other. */
const findCircle = (versions: Iterable<Seen>): ReadonlyArray<Seen> => {
  const checked = new Set<Seen>()
  for (const start of versions) {
    const path: Array<Seen> = []
    let version: Seen | undefined = start
    for (; version !== undefined && !checked.has(version); version = version.before) {
      checked.add(version)
      path.push(version)
    }
    const from = version === undefined ? -1 : path.indexOf(version)
    if (from >= 0 && path.length - from > 1) return path.slice(from)
  }
  return []
}

/** What the history of transactions on registers tells. */
export const find = (transactions: ReadonlyArray<Transaction>): Findings => {
  const writes = new Writes(transactions)
  const counted = transactions.filter(({ ending }) => ending === "ok")
  const versions = new Map<string, Seen>()
  const at = (key: Value, value: Value): Seen => {
    const name = `${identity(key)} ${identity(value)}`
    const found = versions.get(name)
    if (found !== undefined) return found
    const made: Seen = { key, value, writer: undefined, readers: [], overwriters: [], before: undefined }
    versions.set(name, made)
    return made
  }
  for (const [node, transaction] of counted.entries()) {
    for (const { key, read, written } of accesses(transaction)) {
      const seen = read === undefined ? undefined : at(key, read)
      seen?.readers.push(node)
      if (written === undefined) continue
      const version = at(key, written)
      version.writer = node
      // Whoever writes null leaves the key as if it were missing.
      if (written !== null) at(key, null).overwriters.push(node)
      if (seen === undefined || seen.value === null) continue
      seen.overwriters.push(node)
      version.before = seen
    }
  }
  const circle = findCircle(versions.values())
  const [first] = circle
  const cyclic: ReadonlyArray<Anomaly> =
    first === undefined
      ? []
      : [
          {
            name: "cyclic-versions",
            text: `each of these replaced a value of key ${identity(first.key)} that another one wrote after it`,
            requests: circle.flatMap(({ writer = -1 }) => counted[writer] ?? [])
          }
        ]
  return {
    counted,
    versions:
      first === undefined
        ? [...versions.values()]
        : [...versions.values()].map((version) => (version.value === null ? version : { ...version, overwriters: [] })),
    early: [...versions.values()].flatMap(({ readers, writer }) =>
      writer !== undefined && readers.includes(writer) ? [writer] : []
    ),
    anomalies: [...counted.flatMap((one) => wrongReads(one, writes)), ...lostUpdates(transactions), ...cyclic],
    unknown: writes.repeated[0]
  }
}
