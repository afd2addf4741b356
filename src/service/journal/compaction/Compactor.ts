/**
 * Compaction: replaces a journal by a shorter one that replays to the same state, while commits continue.
 *
 * It starts at a cut between two group commits, where the node's state is exactly that of the records so far. The draft gets the records
 * before the cut of sets without a snapshot, the snapshots of the other sets, and then all that was appended after the cut. Commits stop
 * only for the last of those bytes, their fsync, and the rename.
 */
import * as Cause from "effect/Cause"
import * as Clock from "effect/Clock"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Metric from "effect/Metric"
import * as Option from "effect/Option"
import * as Scope from "effect/Scope"
import type { SnapshotSource } from "../../../node/runtime/Journal.ts"
import type { ActiveFile } from "../ActiveFile.ts"
import * as AppendFile from "../AppendFile.ts"
import { type IoError, reasonOf } from "../JournalError.ts"
import * as Reader from "../Reader.ts"
import * as Records from "../Records.ts"
import type { Target } from "../Recovery.ts"
import * as Policy from "./Policy.ts"
import * as Rewrite from "./Rewrite.ts"

/**
 * How often the journal was compacted.
 *
 * @category metrics
 * @since 0.3.0
 */
export const compactions = Metric.counter("gossip_journal_compactions", {
  description: "Compactions of the journal",
  incremental: true
})

/** The draft is synced whenever it has grown by this much, so that no fsync, its own or a commit's, has much more to write. */
const syncEveryBytes = 4 * 1024 * 1024

/** The backoff after a failed compaction. */
const retryAfterNanos = 60_000_000_000n

/** The state at a cut. */
export interface Plan {
  readonly sizes: Policy.Sizes
  /** See `Policy.basisBytes`. */
  readonly basis: number
  readonly snapshots: ReadonlyMap<string, Rewrite.Snapshot>
  /** The latest time in any record. A replay must reach it, even if that record is dropped. */
  readonly at: number
}

/** Compacts one journal, one compaction at a time. */
export interface Compactor {
  /** Takes snapshots if a compaction is due once `pendingBytes` are committed. These must be all records that are not in the file. */
  readonly plan: (sources: ReadonlyArray<SnapshotSource>, pendingBytes: number) => Plan | undefined
  /** Starts the compaction in the background. To be called when those bytes are committed, and no later ones. */
  readonly start: (plan: Plan) => Effect.Effect<void>
  /** Whether commits must wait until `onProgress` is called. */
  readonly isBehind: () => boolean
}

/** What a compactor works on. */
export interface Options {
  readonly active: ActiveFile
  readonly target: Target
  readonly usage: Policy.Usage
  /** The cluster that the journal belongs to. */
  readonly cluster: string | undefined
  /** Holds the files open. It must close after the compactor's scope. */
  readonly fileScope: Scope.Scope
  readonly onProgress: () => void
}

/** Makes a compactor. A compaction that runs when the scope closes is abandoned. */
export const make = Effect.fnUntraced(function* ({ active, cluster, fileScope, onProgress, target, usage }: Options) {
  const { bootId, draftPath, fastPath, path, syncsEachCommit } = target
  const context = yield* Effect.context<FileSystem.FileSystem | Scope.Scope>()
  const fs = yield* FileSystem.FileSystem
  const clock = yield* Clock.Clock
  const metadata = Records.encode([
    ...(cluster === undefined ? [] : [Records.clusterRecord(cluster)]),
    ...(syncsEachCommit ? [] : [Records.checkpointRecord(bootId)])
  ])
  let calibration = Policy.uncalibrated
  /** The size of the file beyond which commits wait; undefined while no compaction runs. */
  let limitBytes: number | undefined
  let retryAtNanos: bigint | undefined

  const compact = Effect.fnUntraced(function* (
    { at, basis, sizes, snapshots }: Plan,
    cut: number,
    draft: AppendFile.AppendFile
  ) {
    const file = active.current()
    const scannedBytes = sizes.retained > 0 ? cut : 0
    const totalBytes = 1 + scannedBytes + Policy.snapshotBytes(sizes.live, calibration)
    let doneBytes = 0
    let syncedBytes = 0
    const sink: Rewrite.Sink = Effect.fnUntraced(function* (bytes, processedBytes) {
      yield* draft.append(bytes)
      doneBytes += processedBytes
      limitBytes = Policy.limitBytes(basis, cut, doneBytes / totalBytes)
      onProgress()
      if (draft.size() - syncedBytes < syncEveryBytes) return yield* Effect.yieldNow
      syncedBytes = draft.size()
      yield* draft.sync
    })
    let copiedTo = cut
    const copyTail = (write: (bytes: Uint8Array) => Effect.Effect<void, IoError>) =>
      Effect.suspend(() => {
        const from = copiedTo
        copiedTo = file.size()
        return Reader.copy(file.handle, from, copiedTo, write)
      })

    yield* draft.append(Records.header)
    yield* draft.append(metadata)
    yield* Rewrite.copyRecords(file, scannedBytes, new Set([Records.metadataSet, ...snapshots.keys()]), sink)
    const snapshotsBegin = draft.size()
    for (const [set, records] of snapshots) yield* Rewrite.writeSnapshot(set, at, records, sink)
    calibration = { live: sizes.live, written: draft.size() - snapshotsBegin }
    yield* copyTail((bytes) => sink(bytes, bytes.length))
    yield* draft.sync
    yield* active.replace(draft, copyTail(draft.append))
    yield* Metric.update(compactions, 1)
  })

  const removeDraft = fs.remove(draftPath, { force: true })

  const discard = (draft: AppendFile.AppendFile) =>
    active.current() === draft ? Effect.void : Effect.andThen(Effect.ignore(removeDraft), draft.close)

  /** The journal is intact without compaction, so the node continues. Often the disk only lacks room for the draft. */
  const backOff = (cause: Cause.Cause<IoError>) => {
    retryAtNanos = clock.monotonicTimeNanosUnsafe() + retryAfterNanos
    const reason = Option.match(Cause.findErrorOption(cause), { onNone: () => Cause.pretty(cause), onSome: reasonOf })
    return Effect.logWarning(`${path} cannot be compacted (${reason}); the next attempt is in a minute`)
  }

  const compactor: Compactor = {
    plan: (sources, pendingBytes) => {
      if (sources.length === 0 || limitBytes !== undefined) return undefined
      const sizes = usage.sizes(sources)
      const basis = Policy.basisBytes(sizes, calibration)
      const isDue = active.current().size() + pendingBytes > Policy.thresholdBytes(basis)
      if (!isDue || (retryAtNanos !== undefined && clock.monotonicTimeNanosUnsafe() < retryAtNanos)) return undefined
      return {
        sizes,
        basis,
        snapshots: new Map(sources.map(({ set, snapshot }) => [set, snapshot()])),
        at: usage.latestAt
      }
    },
    start: (plan) =>
      Effect.suspend(() => {
        const cut = active.current().size()
        limitBytes = Policy.limitBytes(plan.basis, cut, 0)
        const openDraft = Effect.andThen(removeDraft, Scope.provide(AppendFile.open(draftPath, fastPath), fileScope))
        return Effect.acquireUseRelease(openDraft, (draft) => compact(plan, cut, draft), discard).pipe(
          Effect.catchCauseIf((cause) => !Cause.hasInterruptsOnly(cause), backOff),
          Effect.map(() => {
            limitBytes = undefined
            onProgress()
          }),
          Effect.forkScoped,
          Effect.provideContext(context),
          Effect.asVoid
        )
      }),
    isBehind: () => limitBytes !== undefined && active.current().size() > limitBytes
  }
  return compactor
})
