/**
 * Connects a node's state to its journal: the records of a step, their replay into a state, and snapshots for
 * compaction.
 */
import * as Effect from "effect/Effect"
import * as Iterable from "effect/Iterable"
import * as Ref from "effect/Ref"
import type { NodeId } from "../../protocol/Message.ts"
import * as InitialSync from "./InitialSync.ts"
import { anew, type Entry, type Keeper, type SnapshotSource } from "./Journal.ts"
import type { Persistence, Resolved } from "../parts/Registry.ts"
import type { Slices } from "../parts/Slices.ts"
import { type State, update } from "../step/State.ts"
import type { Transport } from "../transport/Transport.ts"

/** The records of what a step has added to the persistent state. */
export const recordsOf = (before: State, after: State, { parts }: Resolved): ReadonlyArray<Entry> => {
  if (after.slices === before.slices) return []
  const records = parts.flatMap(({ kept, name }) =>
    kept === undefined ? [] : kept.added(before.slices, after.slices).map((record) => ({ set: name, ...record }))
  )
  const { initialSync: earlier = InitialSync.begun } = before
  if (earlier.isDone || after.initialSync === undefined) return records
  // The end of the initial sync comes last, so that a torn write cannot keep it and lose a page.
  return [
    ...records.map((record) => InitialSync.flag(record, earlier)),
    ...InitialSync.recordsOf(earlier, after.initialSync, after.time)
  ]
}

/** Replays records into a state. A record of a component that the node lacks only advances its time. */
const makeReplayer = ({ parts }: Resolved, { onStoredData }: Transport["Service"]) => {
  const byName = new Map(parts.map(({ kept, name }) => [name, kept]))
  const begun = new Map<string, ReturnType<NonNullable<Persistence<Slices>["beginReplay"]>>>()
  const restore = (slices: Slices, { in_initial_sync: _flag, set, ...record }: Entry): Slices => {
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
  let [hasRecords, hasReported] = [false, false]
  const reportData = (): void => {
    if (!hasRecords || hasReported) return
    hasReported = true
    onStoredData?.()
  }
  return {
    reportData,
    apply: (state: State, entry: Entry): State => {
      const time = Math.max(state.time, entry.at)
      hasRecords = true
      if (entry.set !== InitialSync.set && entry.kind !== anew) reportData()
      const initialSync = InitialSync.restore(state.initialSync ?? InitialSync.begun, entry)
      // A node writes no record before it is awake.
      return update(state, { time, awake: time, initialSync, slices: restore(state.slices, entry) })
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
    const takeSnapshot = () => {
      const { initialSync } = Ref.getUnsafe(state)
      return Iterable.map(snapshot(slices()), (record) => InitialSync.flag(record, initialSync))
    }
    return [{ set: name, liveBytes: () => liveBytes(slices()), snapshot: takeSnapshot }]
  })

/** Without a snapshot, every compaction would have to search the whole journal for these records. */
const initialSyncSource = (state: Ref.Ref<State>): SnapshotSource => ({
  set: InitialSync.set,
  liveBytes: () => 0,
  snapshot: () => {
    const { initialSync = InitialSync.begun, time } = Ref.getUnsafe(state)
    return InitialSync.recordsOf(InitialSync.begun, initialSync, time)
  }
})

/**
 * Opens the journal of a node and replays it into the node's `Ref`. Returns the new state. From then on, every change of the `Ref` must
 * hand its {@link recordsOf} to the journal in the same `Ref.modify`, because compaction takes its snapshots from the `Ref`.
 */
export const replay = Effect.fnUntraced(function* (
  journal: Keeper,
  node: NodeId,
  state: Ref.Ref<State>,
  resolved: Resolved,
  transport: Transport["Service"]
) {
  const { apply, finish, reportData } = makeReplayer(resolved, transport)
  const open = journal.open<State>(node, { ...(yield* Ref.get(state)), initialSync: undefined }, apply)
  // A damaged journal interrupts its node, and may have data behind its last readable record.
  const replayed = finish(yield* Effect.onError(open, () => Effect.sync(reportData)))
  yield* Ref.set(state, replayed)
  const sources = snapshotSources(state, resolved)
  const hasInitialSync = sources.length > 0 && transport.members !== undefined
  journal.enableCompaction?.(hasInitialSync ? [...sources, initialSyncSource(state)] : sources)
  return replayed
})
