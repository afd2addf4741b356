/**
 * The map in the journal. Each record has deltas, and the uptime at which they were written. After a restart, the
 * uptime resumes from the last record, so TTL timers continue instead of starting again. Announced keys, masks and the
 * writer's id are not stored.
 */
import * as Schema from "effect/Schema"
import type { JournalRecord, Persistence } from "../../node/runtime/parts/Component.ts"
import { requireKind } from "../../node/runtime/persistence/UnknownKind.ts"
import type { Value } from "../../node/protocol/Value.ts"
import { Table } from "./data/Table.ts"
import { type State, tableOf, withTable } from "./State.ts"

const decodeRecord = Schema.decodeUnknownSync(
  Schema.Struct({ kind: Schema.tag("merge"), uptime: Schema.Finite, facts: Schema.Array(Schema.Unknown) })
)

/** About how large a record of a snapshot is. */
const recordBytes = 64 * 1024

const recordOf = (state: State, deltas: ReadonlyArray<Value>): JournalRecord => ({
  kind: "merge",
  at: Math.max(0, state.replication.gossip.clock.timeMs),
  uptime: tableOf(state).uptimeMs,
  facts: deltas
})

/**
 * Yields a copy of `record` for each batch. It does not take the state as an argument, because the generator would keep
 * the whole state in memory until the compaction ends.
 */
function* recordsLike(record: JournalRecord, batches: Iterable<ReadonlyArray<Value>>): Iterable<JournalRecord> {
  for (const facts of batches) yield { ...record, facts }
}

const beginReplay: NonNullable<Persistence<State>["beginReplay"]> = (first) => {
  const builder = tableOf(first).toBuilder()
  return {
    add: (record) => {
      const { facts: deltas, uptime } = decodeRecord(requireKind(record, "merge"))
      builder.add(deltas, uptime)
    },
    prepare: () => builder.index(),
    finish: (state) => withTable(state, new Table(builder.build(), builder.uptimeMs))
  }
}

/** How the map is stored. `empty` makes a state without any deltas. */
export const persistence = (empty: (state: State) => State): Persistence<State> => ({
  perStep: false,
  // One record a step, so that a version and the removal of what it replaces reach the disk together.
  added: (before, after) => {
    const deltas = tableOf(after).deltasSince(tableOf(before))
    return deltas.length === 0 && after.checkpointMs === before.checkpointMs ? [] : [recordOf(after, deltas)]
  },
  restore: (state, record) => {
    const { add, finish } = beginReplay(state)
    add(record)
    return finish(state)
  },
  beginReplay,
  without: empty,
  snapshot: (state) => recordsLike(recordOf(state, []), tableOf(state).deltaBatches(recordBytes)),
  liveBytes: (state) => tableOf(state).textBytes
})
