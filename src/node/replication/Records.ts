/**
 * The set in the journal. Each record has values that the node has learned.
 */
import * as Schema from "effect/Schema"
import * as Batches from "../gossip/data/Batches.ts"
import { asGSet, GSet } from "../gossip/data/GSet.ts"
import { Values } from "../protocol/Value.ts"
import type { Persistence } from "../runtime/parts/Component.ts"
import { requireKind } from "../runtime/persistence/UnknownKind.ts"
import { initial, type State, updateGossip } from "./State.ts"

const decodeAdd = Schema.decodeUnknownSync(Schema.Struct({ kind: Schema.tag("add"), values: Values }))

const recordBounds = { message_values: 4096, message_bytes: 64 * 1024 }

/** How the set is stored. */
export const persistence: Persistence<State> = {
  perStep: false,
  added: ({ gossip: { store: before } }, { gossip: { clock, store } }) =>
    store === before ? [] : [{ kind: "add", at: clock.timeMs, values: asGSet(store).slice(before.size) }],
  // Everything that was stored is restored, even if the memory limit is lower now.
  restore: (state, record) =>
    updateGossip(state, {
      store: state.gossip.store.merge(decodeAdd(requireKind(record, "add")).values, Infinity).replica
    }),
  without: ({ gossip: { selection, settings }, options }) => initial(GSet.empty, settings, selection, options),
  // Nothing in a set becomes obsolete, but compacting the journal still saves disk space: the snapshot puts many values
  // into one record, and the overhead of a record is larger than a small value.
  snapshot: function* ({ gossip: { clock, store } }) {
    for (const values of Batches.chunkLazily(asGSet(store).valuesFrom(0), recordBounds, Batches.bytesOf)) {
      yield { kind: "add", at: Math.max(0, clock.timeMs), values }
    }
  },
  liveBytes: ({ gossip }) => asGSet(gossip.store).textBytes
}
