/**
 * Compaction: replaces a journal by a shorter one that replays to the same state, while commits continue.
 *
 * It starts at a cut between two group commits, where the node's state is exactly that of the records so far. It writes
 * a new file, the draft, with:
 *
 * 1. The records before the cut, for each component (`set`) that cannot take a snapshot.
 * 2. The snapshots of the other components.
 * 3. Everything that was appended after the cut.
 *
 * Commits are blocked only for the last of those bytes, their fsync, and the rename.
 *
 * The draft is written only while it leaves a reserve of free disk space. A commit may still find the disk full, for
 * example because of a quota. The compaction is then abandoned, which frees the draft's space.
 */
import * as Cause from "effect/Cause"
import * as Clock from "effect/Clock"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Metric from "effect/Metric"
import * as Option from "effect/Option"
import * as Scope from "effect/Scope"
import * as ConditionLog from "../../../node/runtime/diagnostics/ConditionLog.ts"
import type { SnapshotSource } from "../../../node/runtime/persistence/Journal.ts"
import type { ActiveFile } from "../ActiveFile.ts"
import * as AppendFile from "../AppendFile.ts"
import * as Executor from "../io/Executor.ts"
import { type IoError, isNotFound, reasonOf } from "../JournalError.ts"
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

/**
 * The draft is synced whenever it has grown by this much, so that no fsync, its own or a commit's, has much more to
 * write.
 */
const syncEveryBytes = 4 * 1024 * 1024

const secondNanos = 1_000_000_000n
const minuteNanos = 60n * secondNanos

/** The backoff after a failed compaction begins at one minute, and doubles up to this. */
const maxBackoffMinutes = 16

/** The input of a compaction: the snapshots and sizes as of its cut. */
export interface Plan {
  readonly sizes: Policy.Sizes
  /** See `Policy.basisBytes`. */
  readonly basis: number
  /** The expected size of the draft at the cut. */
  readonly draftBytes: number
  readonly snapshots: ReadonlyMap<string, Rewrite.Snapshot>
  /** The latest timestamp in any record. A replay must still see it, even if the compaction drops that record. */
  readonly at: number
}

/** Compacts one journal, one compaction at a time. */
export interface Compactor {
  /**
   * Takes snapshots if a compaction is due once `pendingBytes` are committed. `pendingBytes` must cover all records
   * that are not in the file yet.
   */
  readonly plan: (sources: ReadonlyArray<SnapshotSource>, pendingBytes: number) => Plan | undefined
  /**
   * Starts the compaction in the background, if the disk has room for it. Call it after the plan's `pendingBytes` are
   * committed, and before any later commit.
   */
  readonly start: (plan: Plan) => Effect.Effect<void>
  /** Whether commits have outrun the compaction, and must wait until `onProgress` is called. */
  readonly isBehind: () => boolean
  /** Fails the running compaction, if any, with this error, and waits until its disk space is free. */
  readonly abandon: (error: IoError) => Effect.Effect<void>
}

/** A compaction that runs. */
interface Run {
  readonly plan: Plan
  /** The size of the file at the cut. */
  readonly cut: number
  /** The free space at the cut, less the draft and its reserve. It is 0 until it is known, so commits wait. */
  spareBytes: number
  /** The share of its work that is done. */
  progress: number
  readonly abandoned: Deferred.Deferred<never, IoError>
  readonly ended: Deferred.Deferred<void>
}

/** The size of the file beyond which commits wait. */
const limitBytes = ({ cut, plan, progress, spareBytes }: Run): number =>
  Math.min(Policy.limitBytes(plan.basis, cut, progress), Policy.roomLimitBytes(spareBytes, cut, progress))

const formatKilobytes = (bytes: number): string => `${Math.round(bytes / 1000)} kB`

/** What a compactor works on. */
export interface Options {
  readonly active: ActiveFile
  readonly target: Target
  readonly usage: Policy.Usage
  /** The cluster that the journal belongs to. */
  readonly cluster: string | undefined
  readonly pool: Executor.Pool
  /** Holds the files open. It must close after the compactor's scope. */
  readonly fileScope: Scope.Scope
  readonly onProgress: () => void
}

/** Makes a compactor. A compaction that runs when the scope closes is abandoned. */
export const make = Effect.fnUntraced(function* (options: Options) {
  const { active, cluster, fileScope, onProgress, pool, target, usage } = options
  const { bootId, draftPath, folder, path, syncsEachCommit } = target
  const context = yield* Effect.context<Scope.Scope>()
  const clock = yield* Clock.Clock
  const metadata = Records.encode([
    ...(cluster === undefined ? [] : [Records.clusterRecord(cluster)]),
    ...(syncsEachCommit ? [] : [Records.checkpointRecord(bootId)])
  ])
  let calibration = Policy.uncalibrated
  let running: Run | undefined
  let backoffMinutes = 1
  let retryAtNanos = clock.monotonicTimeNanosUnsafe()
  const failureLog = ConditionLog.make()

  const compact = Effect.fnUntraced(function* (run: Run, file: AppendFile.AppendFile, draft: AppendFile.AppendFile) {
    const { cut, plan } = run
    const { at, draftBytes, sizes, snapshots } = plan
    const scannedBytes = sizes.retained > 0 ? cut : 0
    const totalBytes = 1 + scannedBytes + Policy.snapshotBytes(sizes.live, calibration)
    let doneBytes = 0
    const append = (bytes: Uint8Array): Effect.Effect<void, IoError> =>
      draft.run(
        AppendFile.requireFreeSpace(folder, bytes.length + Policy.reserveBytes(draftBytes)),
        AppendFile.append(bytes)
      )
    // The journal's own executor stays free for commits.
    const source = file.source(draft.executor)
    const sink: Rewrite.Sink = Effect.fnUntraced(function* (bytes, processedBytes) {
      yield* append(bytes)
      doneBytes += processedBytes
      run.progress = doneBytes / totalBytes
      onProgress()
      yield* draft.size() - draft.syncedSize() < syncEveryBytes ? Effect.yieldNow : draft.run(AppendFile.sync)
    })
    let copiedTo = cut
    const copyTail = (write: (bytes: Uint8Array) => Effect.Effect<void, IoError>) =>
      Effect.suspend(() => {
        const from = copiedTo
        copiedTo = file.size()
        return Reader.copy(source, from, copiedTo, write)
      })

    yield* append(Records.header)
    yield* append(metadata)
    yield* Rewrite.copyRecords(source, scannedBytes, new Set([Records.metadataSet, ...snapshots.keys()]), sink)
    const snapshotsBegin = draft.size()
    for (const [set, records] of snapshots) yield* Rewrite.writeSnapshot(set, at, records, sink)
    calibration = { live: sizes.live, written: draft.size() - snapshotsBegin }
    yield* copyTail((bytes) => sink(bytes, bytes.length))
    yield* draft.run(AppendFile.sync)
    yield* active.replace(draft, copyTail(append))
    backoffMinutes = 1
    yield* Metric.update(compactions, 1)
    yield* failureLog.end(`${path} is compacted again`)
  })

  const removeDraft = pool.reserve.pipe(
    Effect.flatMap((executor) => Executor.runOne(executor, { call: "unlink", path: draftPath })),
    Effect.catchIf(isNotFound, () => Effect.void),
    Effect.scoped
  )

  /** Logs a failed compaction, and delays the next attempt. The journal is still intact, so the node continues. */
  const backOff = (cause: Cause.Cause<IoError>) => {
    const minutes = backoffMinutes
    backoffMinutes = Math.min(2 * minutes, maxBackoffMinutes)
    retryAtNanos = clock.monotonicTimeNanosUnsafe() + BigInt(minutes) * minuteNanos
    const reason = Option.match(Cause.findErrorOption(cause), { onNone: () => Cause.pretty(cause), onSome: reasonOf })
    return failureLog.warn(`${path} cannot be compacted (${reason}); the next attempt is in ${minutes} min`)
  }

  /**
   * Postpones a compaction for lack of disk space. Checking the free space writes nothing, so it is retried after a
   * second, without backoff. The warning is logged at most once a minute.
   */
  const postpone = (missingBytes: number) => {
    retryAtNanos = clock.monotonicTimeNanosUnsafe() + secondNanos
    return failureLog.warn(
      `${path} cannot be compacted (the disk lacks ${formatKilobytes(missingBytes)} for a second copy of the live data); ` +
        "make room, or the journal grows until the disk is full",
      { intervalMs: 60_000 }
    )
  }

  /**
   * Runs a compaction, if the disk has room for it. Afterwards it frees the old file if the draft has replaced it, and
   * otherwise the draft.
   */
  const execute = Effect.fnUntraced(
    function* (run: Run) {
      const file = active.current()
      const freeBytes = yield* Executor.runOne(file.executor, { call: "statfs", path: folder })
      const spareBytes = freeBytes - run.plan.draftBytes - Policy.reserveBytes(run.plan.draftBytes)
      if (spareBytes < 0) return yield* postpone(-spareBytes)
      run.spareBytes = spareBytes
      onProgress()
      yield* Effect.acquireUseRelease(
        Effect.andThen(removeDraft, Scope.provide(AppendFile.open(draftPath, pool), fileScope)),
        (draft) => Effect.raceFirst(compact(run, file, draft), Deferred.await(run.abandoned)),
        (draft) => (active.current() === draft ? file.close : Effect.andThen(draft.close, Effect.ignore(removeDraft)))
      )
    },
    Effect.catchCauseIf((cause) => !Cause.hasInterruptsOnly(cause), backOff)
  )

  const compactor: Compactor = {
    plan: (sources, pendingBytes) => {
      if (sources.length === 0 || running !== undefined) return undefined
      const sizes = usage.sizes(sources)
      const basis = Policy.basisBytes(sizes, calibration)
      const isDue = active.current().size() + pendingBytes > Policy.thresholdBytes(basis)
      if (!isDue || clock.monotonicTimeNanosUnsafe() < retryAtNanos) return undefined
      return {
        sizes,
        basis,
        draftBytes: sizes.retained + Policy.snapshotBytes(sizes.live, calibration),
        snapshots: new Map(sources.map(({ set, snapshot }) => [set, snapshot()])),
        at: usage.latestAt
      }
    },
    start: (plan) =>
      Effect.suspend(() => {
        const cut = active.current().size()
        const run: Run = {
          plan,
          cut,
          spareBytes: 0,
          progress: 0,
          abandoned: Deferred.makeUnsafe(),
          ended: Deferred.makeUnsafe()
        }
        running = run
        // An observer also runs for a fiber that is interrupted before it has started, which a finalizer does not.
        return Effect.map(Effect.provideContext(Effect.forkScoped(execute(run)), context), (fiber) => {
          fiber.addObserver((exit) => {
            // An interruption means that the journal is closing or has failed, so no other compaction may begin.
            if (Exit.isSuccess(exit)) running = undefined
            Deferred.doneUnsafe(run.ended, Effect.void)
            onProgress()
          })
        })
      }),
    isBehind: () => running !== undefined && active.current().size() > limitBytes(running),
    abandon: (error) =>
      Effect.suspend(() =>
        running === undefined
          ? Effect.void
          : Effect.andThen(Deferred.fail(running.abandoned, error), Deferred.await(running.ended))
      )
  }
  return compactor
})
