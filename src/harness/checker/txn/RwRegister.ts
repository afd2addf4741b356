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
import { steps, type Transaction } from "./Steps.ts"
import type { Analysis, Version } from "./Transactions.ts"
import { VersionIndex } from "./VersionIndex.ts"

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

/** Finds a cycle in the version order, or returns none. Each version has at most one predecessor. */
const findVersionCycle = (
  versions: ReadonlyArray<Version>,
  predecessors: ReadonlyMap<Version, Version>
): ReadonlyArray<Version> => {
  const checked = new Set<Version>()
  for (const start of versions) {
    const path: Array<Version> = []
    let version: Version | undefined = start
    for (; version !== undefined && !checked.has(version); version = predecessors.get(version)) {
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
  const index = new VersionIndex()
  // For each version, the version that its writer had read.
  const predecessors = new Map<Version, Version>()
  for (const [vertex, transaction] of included.entries()) {
    for (const { key, read, written } of accesses(transaction)) {
      const seen = read === undefined ? undefined : index.get(key, read)
      seen?.readers.push(vertex)
      if (written === undefined) continue
      const version = index.get(key, written)
      version.writer = vertex
      // Writing null leaves the key as if it were missing.
      if (written !== null) index.get(key, null).overwriters.push(vertex)
      if (seen === undefined || seen.value === null) continue
      seen.overwriters.push(vertex)
      predecessors.set(version, seen)
    }
  }
  const versions = index.all()
  const cycle = findVersionCycle(versions, predecessors)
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
    writes,
    versions:
      first === undefined
        ? versions
        : versions.map((version) => (version.value === null ? version : { ...version, overwriters: [] })),
    futureReaders: versions.flatMap(({ readers, writer }) =>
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
