/**
 * A table of rows that writes straight to a journal, and can be compacted.
 */
import * as Effect from "effect/Effect"
import * as Metric from "effect/Metric"
import * as Journal from "../../../src/node/runtime/persistence/Journal.ts"
import { compactions } from "../../../src/service/journal/FileJournal.ts"
import * as Records from "../../../src/service/journal/Records.ts"
import { type Machine, open, path } from "./Machine.ts"

export const draftPath = `${path}.new`

type Rows = ReadonlyMap<string, string>

export const record = (key: string, value: string, at = 0): Journal.Entry => ({
  set: "table",
  kind: "put",
  at,
  key,
  value
})

/** The rows that these records leave. */
export const rowsOf = (entries: ReadonlyArray<Journal.Entry>): Map<string, string> => {
  const rows = new Map<string, string>()
  for (const { key, kind, set, value } of entries) {
    if (set !== "table") continue
    if (kind === Journal.anew) rows.clear()
    else rows.set(String(key), String(value))
  }
  return rows
}

/** Opens the journal for a table. `report` makes its `liveBytes` from the true figure. */
export const openTable = Effect.fnUntraced(function* (report = (bytes: number) => bytes, onRecord = () => {}) {
  const rows = rowsOf(yield* open)
  const sizeOf = (key: string) => (rows.has(key) ? key.length + (rows.get(key)?.length ?? 0) + 66 : 0)
  let bytes = [...rows.keys()].reduce((sum, key) => sum + sizeOf(key), 0)
  function* records(copy: Rows) {
    for (const [key, value] of copy) {
      onRecord()
      yield { kind: "put", at: 0, key, value }
    }
  }
  const journal = yield* Journal.Journal
  journal.enableCompaction?.([{ set: "table", liveBytes: () => report(bytes), snapshot: () => records(new Map(rows)) }])
  return {
    rows,
    liveBytes: () => bytes,
    /** Forgets all rows without a record, as expiry may. */
    clear: () => void (rows.clear(), (bytes = 0)),
    put: (key: string, value: string, at = 0) =>
      Effect.suspend(() => {
        bytes -= sizeOf(key)
        rows.set(key, value)
        bytes += sizeOf(key)
        journal.note([record(key, value, at)])
        return journal.synced
      })
  }
})

/** Runs a process to its end, and returns its result. */
export const runOn = <A>(machine: Machine, process: Effect.Effect<A>, options = {}): A =>
  Effect.runSync(machine.run(process, options))

export const compactionCount = Effect.map(Metric.value(compactions), ({ count }) => count)

/** Key order and spacing that this program would not write. */
export const foreign = Records.frame([
  '{ "kind": "unheard-of", "set": "future", "at": 5, "big": 12345678901234567890 }'
])

/** A journal that is due for compaction: 30 versions of one key. */
export const bloated = Buffer.concat([
  Records.header,
  foreign,
  Records.encode(
    Array.from({ length: 30 }, (_, version) => record("old", `${version}`.padEnd(20_000), 9000 - version))
  ),
  Records.marker
])
