/**
 * Connects a node's state to its journal: the records of a step, their replay into a state, and snapshots for
 * compaction.
 */
import * as Effect from "effect/Effect"
import * as Ref from "effect/Ref"
import type { NodeId } from "../../protocol/Message.ts"
import { anew, type Entry, type Keeper, type SnapshotSource } from "./Journal.ts"
import type { Persistence, Resolved } from "../parts/Registry.ts"
import type { Slices } from "../parts/Slices.ts"
import { type State, update } from "../step/State.ts"

/** The records of what a step has added to the persistent state. */
export const recordsOf = (before: State, after: State, { parts }: Resolved): ReadonlyArray<Entry> =>
  after.slices === before.slices
    ? []
    : parts.flatMap(({ kept, name }) =>
        kept === undefined ? [] : kept.added(before.slices, after.slices).map((record) => ({ set: name, ...record }))
      )

/** Replays records into a state. A record of a component that the node lacks only advances its time. */
const makeReplayer = ({ parts }: Resolved) => {
  const byName = new Map(parts.map(({ kept, name }) => [name, kept]))
  const begun = new Map<string, ReturnType<NonNullable<Persistence<Slices>["beginReplay"]>>>()
  const restore = (slices: Slices, { set, ...record }: Entry): Slices => {
    const kept = byName.get(set)
    if (record.kind === anew) begun.delete(set)
    if (kept === undefined) return slices
    if (record.kind === anew) return kept.without(slices)
    const builder = begun.get(set) ?? kept.beginReplay?.(slices)
    if (builder === undefined) return kept.restore(slices, record)
    begun.set(set, builder)
    builder.add(record)
    return slices
  }
  return {
    apply: (state: State, entry: Entry): State => {
      const time = Math.max(state.time, entry.at)
      // A node writes no record before it is awake.
      return update(state, { time, awake: time, slices: restore(state.slices, entry) })
    },
    finish: (state: State): State =>
      update(state, { slices: [...begun.values()].reduce((slices, { finish }) => finish(slices), state.slices) })
  }
}

const snapshotSources = (state: Ref.Ref<State>, { parts }: Resolved): ReadonlyArray<SnapshotSource> =>
  parts.flatMap(({ kept, name }) => {
    const { liveBytes, snapshot } = kept ?? {}
    if (liveBytes === undefined || snapshot === undefined) return []
    const slices = () => Ref.getUnsafe(state).slices
    return [{ set: name, liveBytes: () => liveBytes(slices()), snapshot: () => snapshot(slices()) }]
  })

/**
 * Opens the journal of a node and replays it into the node's `Ref`. Returns the new state. From then on, every change of the `Ref` must
 * hand its {@link recordsOf} to the journal in the same `Ref.modify`, because compaction takes its snapshots from the `Ref`.
 */
export const replay = Effect.fnUntraced(function* (
  journal: Keeper,
  node: NodeId,
  state: Ref.Ref<State>,
  resolved: Resolved
) {
  const { apply, finish } = makeReplayer(resolved)
  const replayed = finish(yield* journal.open(node, yield* Ref.get(state), apply))
  yield* Ref.set(state, replayed)
  journal.enableCompaction?.(snapshotSources(state, resolved))
  return replayed
})
