/**
 * The map in the journal. Each record has facts, and the uptime at which they were written: a countdown goes on from the last of these, so a
 * restart does not renew it. Announced keys, masks and the writer's id are not stored.
 */
import * as Schema from "effect/Schema"
import * as Batches from "../../node/gossip/data/Batches.ts"
import type { Fact, Kept } from "../../node/runtime/Component.ts"
import { requireKind } from "../../node/runtime/UnknownKind.ts"
import { type Value, Values } from "../../node/protocol/Value.ts"
import { type State, tableOf, withTable } from "./State.ts"

const decodeRecord = Schema.decodeUnknownSync(
  Schema.Struct({ kind: Schema.tag("merge"), uptime: Schema.Finite, facts: Values })
)

const recordBounds = { message_values: 1000, message_bytes: 64 * 1024 }

const recordOf = (state: State, facts: ReadonlyArray<Value>): Fact => ({
  kind: "merge",
  at: Math.max(0, state.gossip.clock.timeMs),
  uptime: tableOf(state).uptimeMs,
  facts
})

/** How the map is stored. `empty` makes a state without any facts. */
export const kept = (empty: (state: State) => State): Kept<State> => ({
  // One record a step, so that a version and the removal of what it replaces reach the disk together.
  added: (before, after) => {
    const facts = tableOf(after).factsSince(tableOf(before))
    return facts.length === 0 && after.checkpointMs === before.checkpointMs ? [] : [recordOf(after, facts)]
  },
  restore: (state, record) => {
    const { facts, uptime } = decodeRecord(requireKind(record, "merge"))
    return withTable(state, tableOf(state).at(uptime).restore(facts))
  },
  without: empty,
  snapshot: function* (state) {
    for (const facts of Batches.chunkLazily<Value>(tableOf(state).snapshot(), recordBounds))
      yield recordOf(state, facts)
  },
  liveBytes: (state) => tableOf(state).textBytes
})
