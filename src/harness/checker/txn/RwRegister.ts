/**
 * The rw-register checker: infers the version order of registers, as Elle does.
 *
 * A read identifies the writer of a value, but not the version before it. So the order is known only where a
 * transaction read one version and wrote another, and the initial (missing) version precedes all others. Elle infers no
 * more either: after blind writes, stale and fractured reads go undetected.
 */
import { key as canonical, type Value } from "../../../node/protocol/Value.ts"
import { accesses, findLostUpdates, WriteIndex } from "./Access.ts"
import type { Anomaly } from "../Anomaly.ts"
import { type Analysis, steps, type Transaction, type Version } from "./Transactions.ts"

/**
 * Finds reads that contradict their own transaction (`internal`), or see a value that was never written, aborted (G1a)
 * or intermediate (G1b).
 */
const findReadAnomalies = (transaction: Transaction, writes: WriteIndex): ReadonlyArray<Anomaly> => {
  const anomalies: Array<Anomaly> = []
  const last = new Map<string, Value>()
  let isConsistent = true
  for (const [f, key, value] of steps(transaction)) {
    const name = canonical(key)
    const shown = canonical(value)
    const expected = last.get(name) ?? null
    last.set(name, value)
    if (f !== "r") continue
    if (isConsistent && expected !== null && canonical(expected) !== shown) {
      isConsistent = false
      const text = `#1 read ${shown} of key ${name}, although it had read or written ${canonical(expected)} before`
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
        text: `#1 read ${shown} of key ${name}, though #2, which wrote it, failed`,
        requests
      })
    }
    if (written.isIntermediate) {
      anomalies.push({
        name: "G1b",
        text: `#1 read ${shown} of key ${name}, which #2 wrote and replaced itself`,
        requests
      })
    }
  }
  return anomalies
}

/** A version of a key while it is being built. */
interface MutableVersion extends Version {
  writer: number | undefined
  readonly readers: Array<number>
  readonly overwriters: Array<number>
  /** The version that the writer had read. */
  previous: MutableVersion | undefined
}

/** Finds a cycle in the version order, or returns none. Each version has at most one predecessor. */
const findVersionCycle = (versions: Iterable<MutableVersion>): ReadonlyArray<MutableVersion> => {
  const checked = new Set<MutableVersion>()
  for (const start of versions) {
    const path: Array<MutableVersion> = []
    let version: MutableVersion | undefined = start
    for (; version !== undefined && !checked.has(version); version = version.previous) {
      checked.add(version)
      path.push(version)
    }
    const from = version === undefined ? -1 : path.indexOf(version)
    if (from >= 0 && path.length - from > 1) return path.slice(from)
  }
  return []
}

/** Infers the versions in an rw-register history, and finds the anomalies that need no dependency graph. */
export const analyze = (transactions: ReadonlyArray<Transaction>): Analysis => {
  const writes = new WriteIndex(transactions)
  const included = transactions.filter(({ ending }) => ending === "ok")
  const versions = new Map<string, MutableVersion>()
  const getVersion = (key: Value, value: Value): MutableVersion => {
    const name = `${canonical(key)} ${canonical(value)}`
    const found = versions.get(name)
    if (found !== undefined) return found
    const created: MutableVersion = { key, value, writer: undefined, readers: [], overwriters: [], previous: undefined }
    versions.set(name, created)
    return created
  }
  for (const [vertex, transaction] of included.entries()) {
    for (const { key, read, written } of accesses(transaction)) {
      const seen = read === undefined ? undefined : getVersion(key, read)
      seen?.readers.push(vertex)
      if (written === undefined) continue
      const version = getVersion(key, written)
      version.writer = vertex
      // Writing null leaves the key as if it were missing.
      if (written !== null) getVersion(key, null).overwriters.push(vertex)
      if (seen === undefined || seen.value === null) continue
      seen.overwriters.push(vertex)
      version.previous = seen
    }
  }
  const cycle = findVersionCycle(versions.values())
  const [first] = cycle
  const cyclic: ReadonlyArray<Anomaly> =
    first === undefined
      ? []
      : [
          {
            name: "cyclic-versions",
            text: `each of these replaced a value of key ${canonical(first.key)} that another one wrote after it`,
            requests: cycle.flatMap(({ writer = -1 }) => included[writer] ?? [])
          }
        ]
  return {
    included,
    versions:
      first === undefined
        ? [...versions.values()]
        : [...versions.values()].map((version) => (version.value === null ? version : { ...version, overwriters: [] })),
    futureReaders: [...versions.values()].flatMap(({ readers, writer }) =>
      writer !== undefined && readers.includes(writer) ? [writer] : []
    ),
    anomalies: [
      ...included.flatMap((one) => findReadAnomalies(one, writes)),
      ...findLostUpdates(transactions),
      ...cyclic
    ],
    unknown: writes.repeated[0]
  }
}
