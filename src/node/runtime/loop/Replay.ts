/**
 * Connects a node's state to its journal: the records of a step, their replay into a state, and snapshots for
 * compaction.
 */
import * as Data from "effect/Data"
import * as Effect from "effect/Effect"
import * as Iterable from "effect/Iterable"
import * as Ref from "effect/Ref"
import { assertJson } from "../../protocol/JsonCheck.ts"
import type { NodeId } from "../../protocol/Message.ts"
import { oneLine } from "../../text/Untrusted.ts"
import * as Words from "../../text/Words.ts"
import * as InitialSync from "../persistence/InitialSync.ts"
import { anew, type Entry, type JournalRecord, type Keeper, type SnapshotSource } from "../persistence/Journal.ts"
import * as PeerSeen from "../persistence/PeerSeen.ts"
import type { Persistence, Resolved } from "../contract/Registry.ts"
import type { Slices } from "../contract/Slices.ts"
import { type State, update } from "../step/State.ts"
import type { PerStepRecords } from "../step/Turn.ts"
import type { Transport } from "../transport/Transport.ts"

/** A record has a field that the journal writes itself. With its own `set`, a replay would never restore the record. */
export class ReservedField extends Data.TaggedError("ReservedField")<{
  readonly component: string
  readonly kind: string
  readonly field: string
}> {
  override get message(): string {
    return (
      `the component "${this.component}" has a journal record of kind "${this.kind}" with a field "${this.field}", ` +
      "which the journal reserves: rename the field"
    )
  }
}

/**
 * Returns a component's record, or throws if a replay would not get it back unaltered. A `set` with the component's own
 * name is harmless.
 */
const validate = (component: string, record: JournalRecord): JournalRecord => {
  const { kind } = record
  if (Object.hasOwn(record, "set") && record["set"] !== component)
    throw new ReservedField({ component, kind, field: "set" })
  if (record["in_initial_sync"] !== undefined) throw new ReservedField({ component, kind, field: "in_initial_sync" })
  assertJson(record, `a journal record of ${component}, ${kind}`)
  return record
}

/**
 * The records of what a node's step has added to the persistent state. The parts with `perStep` have made their records
 * during that step, and the other parts make theirs now. Throws {@link ReservedField}.
 */
export const recordsOf = (
  before: State,
  after: State,
  { parts }: Resolved,
  perStepRecords: PerStepRecords | undefined
): ReadonlyArray<Entry> => {
  // Only a replica, which has an initial sync, asks whether the node has had a peer.
  const hasFirstPeer = after.hasHadPeer === true && before.hasHadPeer !== true && after.initialSync !== undefined
  if (after.slices === before.slices && !hasFirstPeer) return []
  const records: Array<Entry> = parts.flatMap((part) => {
    const { persistence, name } = part
    if (persistence === undefined) return []
    const added = perStepRecords?.get(part) ?? persistence.added(before.slices, after.slices)
    return added.map((record) => ({ set: name, ...validate(name, record) }))
  })
  if (hasFirstPeer) records.push(PeerSeen.recordAt(after.time))
  const { initialSync: earlier = InitialSync.begun } = before
  if (earlier.isDone || after.initialSync === undefined) return records
  // The record that ends the initial sync comes last. Otherwise a torn write could keep that record, but lose data that
  // the sync has pulled.
  return [
    ...records.map((record) => InitialSync.flag(record, earlier)),
    ...InitialSync.recordsOf(earlier, after.initialSync, after.time)
  ]
}

/** The sets of the records that belong to the node itself, and to no component. */
const ownSets: ReadonlySet<string> = new Set([InitialSync.set, PeerSeen.set])

const warnOfUnclaimed = (names: ReadonlySet<string>): Effect.Effect<void> => {
  if (names.size === 0) return Effect.void
  const quoted = Words.shortList(Array.from(names, (name) => `"${oneLine(name)}"`))
  return Effect.logWarning(
    `the journal has records of ${quoted}, which no component with persistence claims, so they are kept but not ` +
      "restored; if you have renamed a component, give it its old name back"
  )
}

/**
 * Makes the functions that replay records into a state. A record of a component that this node does not run restores no
 * data, but still advances the node's time.
 */
const makeReplayer = ({ parts }: Resolved, { onStoredData }: Transport["Service"]) => {
  const byName = new Map(parts.map(({ persistence, name }) => [name, persistence]))
  const begun = new Map<string, ReturnType<NonNullable<Persistence<Slices>["beginReplay"]>>>()
  const restore = (slices: Slices, { in_initial_sync: _flag, set, ...record }: Entry): Slices => {
    const persistence = byName.get(set)
    if (record.kind === anew) begun.delete(set)
    if (persistence === undefined) return slices
    if (record.kind === anew) return persistence.without(slices)
    const builder = begun.get(set) ?? persistence.beginReplay?.(slices)
    if (builder === undefined) return persistence.restore(slices, record)
    begun.set(set, builder)
    builder.add(record)
    return slices
  }
  const unclaimed = new Set<string>()
  let hasRecords = false
  let hasReported = false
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
      const isData = !ownSets.has(entry.set) && entry.kind !== anew
      if (isData) reportData()
      if (isData && byName.get(entry.set) === undefined) unclaimed.add(entry.set)
      const hasHadPeer = state.hasHadPeer === true || PeerSeen.isRecord(entry)
      const initialSync = InitialSync.restore(state.initialSync ?? InitialSync.begun, entry)
      // A node writes records only while it is awake, so any record shows that the node was awake before its restart.
      return update(state, { time, awake: time, hasHadPeer, initialSync, slices: restore(state.slices, entry) })
    },
    finish: Effect.fnUntraced(function* (state: State) {
      yield* warnOfUnclaimed(unclaimed)
      let { slices } = state
      for (const builder of begun.values()) {
        for (const _ of builder.prepare?.() ?? []) yield* Effect.yieldNow
        slices = builder.finish(slices)
      }
      // The journal may keep `apply`, which must not keep the replayed data in memory.
      begun.clear()
      return update(state, { slices })
    })
  }
}

const snapshotSources = (state: Ref.Ref<State>, { parts }: Resolved): ReadonlyArray<SnapshotSource> =>
  parts.flatMap(({ persistence, name }) => {
    const liveBytes = persistence?.liveBytes?.bind(persistence)
    const snapshot = persistence?.snapshot?.bind(persistence)
    if (liveBytes === undefined || snapshot === undefined) return []
    const slices = () => Ref.getUnsafe(state).slices
    const takeSnapshot = () => {
      const { initialSync } = Ref.getUnsafe(state)
      return Iterable.map(snapshot(slices()), (record) => InitialSync.flag(validate(name, record), initialSync))
    }
    return [{ set: name, liveBytes: () => liveBytes(slices()), snapshot: takeSnapshot }]
  })

/**
 * The snapshot sources for the node's own records. Without them, every compaction would have to search the whole
 * journal for these records.
 */
const ownSources = (state: Ref.Ref<State>): ReadonlyArray<SnapshotSource> => {
  const sourceOf = (set: string, snapshotOf: (node: State) => ReadonlyArray<Entry>): SnapshotSource => ({
    set,
    liveBytes: () => 0,
    snapshot: () => snapshotOf(Ref.getUnsafe(state))
  })
  return [
    sourceOf(InitialSync.set, ({ initialSync = InitialSync.begun, time }) =>
      InitialSync.recordsOf(InitialSync.begun, initialSync, time)
    ),
    sourceOf(PeerSeen.set, ({ hasHadPeer, initialSync, time }) =>
      hasHadPeer === true ? [InitialSync.flag(PeerSeen.recordAt(time), initialSync)] : []
    )
  ]
}

/**
 * Opens the journal of a node and replays it into the node's `Ref`. Returns the new state. From then on, code that
 * changes the `Ref` must hand the change's records ({@link recordsOf}) to the journal in the same `Ref.modify`, because
 * compaction takes its snapshots from the `Ref`.
 */
export const replay = Effect.fnUntraced(function* (
  journal: Keeper,
  node: NodeId,
  state: Ref.Ref<State>,
  resolved: Resolved,
  transport: Transport["Service"]
) {
  const { apply, finish, reportData } = makeReplayer(resolved, transport)
  const open = journal.open<State>(
    node,
    { ...(yield* Ref.get(state)), hasHadPeer: false, initialSync: undefined },
    apply
  )
  // If the journal is damaged, `open` interrupts the node. The journal may still hold data after its last readable
  // record, so the transport is told that this node has data.
  const replayed = yield* finish(yield* Effect.onError(open, () => Effect.sync(reportData)))
  yield* Ref.set(state, replayed)
  const sources = snapshotSources(state, resolved)
  const hasInitialSync = sources.length > 0 && transport.members !== undefined
  journal.enableCompaction?.(hasInitialSync ? [...sources, ...ownSources(state)] : sources)
  return replayed
})
