/**
 * The journal writer, on any `FileSystem`.
 *
 * Group commit: all pending records get one write and one fsync, while the next batch accumulates. So the busier a node
 * is, the less each record costs. A commit begins when somebody waits for it, or else at the next tick.
 */
import * as Cause from "effect/Cause"
import * as Clock from "effect/Clock"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import type * as FileSystem from "effect/FileSystem"
import * as Metric from "effect/Metric"
import * as Queue from "effect/Queue"
import * as Scope from "effect/Scope"
import type { NodeId } from "../../node/protocol/Message.ts"
import * as Journal from "../../node/runtime/persistence/Journal.ts"
import * as ActiveFile from "./ActiveFile.ts"
import * as Folders from "./Folders.ts"
import type { Pool } from "./io/Executor.ts"
import * as FileSystemExecutor from "./io/FileSystemExecutor.ts"
import { type IoError, JournalError, reasonOf } from "./JournalError.ts"
import * as NodeFolder from "./NodeFolder.ts"
import * as Records from "./Records.ts"
import * as Recovery from "./Recovery.ts"
import * as Compactor from "./compaction/Compactor.ts"
import { Usage } from "./compaction/Policy.ts"
import * as Watchdog from "./Watchdog.ts"

/** What differs between a real machine and a simulated one, besides the `FileSystem`. */
export interface Platform {
  readonly lock: NodeFolder.Lock
  readonly dirname: Folders.Dirname
  /** The machine's boot id; empty if the system has none. */
  readonly bootId: Effect.Effect<string, never, FileSystem.FileSystem>
  /** The user that the process runs as. Default: unknown. */
  readonly userId?: () => number | undefined
  /** Starts I/O threads for the journal at a path, if it can. Default: all I/O goes through the `FileSystem`. */
  readonly startThreads?: (
    path: string,
    watch: Watchdog.Watch
  ) => Effect.Effect<Pool | undefined, IoError, FileSystem.FileSystem | Scope.Scope>
  /** The free space on the disk of a journal without I/O threads. Default: unknown. */
  readonly freeBytes?: FileSystemExecutor.FreeBytes
  /**
   * The interval at which the writer verifies its file, and fsyncs any unsynced records. Default: the writer runs no
   * timers, and so does not detect a stalled disk either.
   */
  readonly tickMs?: number
}

/** Where and how a journal is written. */
export interface Options {
  /** The parent folder. Each node has a subfolder with its name. */
  readonly folder: string
  /** Default: none. */
  readonly cluster?: string | undefined
  /** Runs before the node's folder is made or opened, and may refuse that. Default: no check. */
  readonly checkName?: ((node: NodeId) => Effect.Effect<void, JournalError, FileSystem.FileSystem>) | undefined
  /** Whether records are acknowledged only after their fsync. */
  readonly syncsEachCommit: boolean
  readonly platform: Platform
}

/**
 * How long a group commit takes: the write and the fsync.
 *
 * @category metrics
 * @since 0.2.0
 */
export const writeTime = Metric.histogram("journal_write_seconds", {
  description: "The duration of a group commit: write and fsync",
  boundaries: [0.0001, 0.0002, 0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1]
})

/** The records of one group commit. */
interface Batch {
  readonly records: Array<Journal.Entry>
  readonly committed: Deferred.Deferred<void>
}

/** The records that the node has queued for the writer. */
interface CommitQueue {
  /** The batch that takes new records. */
  pending: Batch | undefined
  /** The batch that is being committed. */
  inFlight: Batch | undefined
  sources: ReadonlyArray<Journal.SnapshotSource>
  readonly wakeUp: Queue.Queue<void>
  readonly failure: Deferred.Deferred<never, JournalError>
}

/** Starts the fibers that commit a queue to an open journal and compact it, until the scope closes. */
const start = Effect.fnUntraced(function* (
  commitQueue: CommitQueue,
  target: Recovery.Target,
  { cluster, file, pool }: Recovery.Opened,
  usage: Usage,
  watchdog: Watchdog.Watchdog,
  tickMs: number | undefined
) {
  const clock = yield* Clock.Clock
  const metrics = yield* Effect.context<never>()
  const wakeUp = () => void Queue.offerUnsafe(commitQueue.wakeUp, undefined)
  const fail = (cause: Cause.Cause<IoError>) => {
    const toJournalError = (error: IoError) =>
      new JournalError({ during: "work", message: `${target.path} cannot be written (${reasonOf(error)})` })
    return Cause.hasInterruptsOnly(cause)
      ? Effect.void
      : Effect.asVoid(Deferred.failCause(commitQueue.failure, Cause.map(cause, toJournalError)))
  }
  // The watchdog ends last, so that the log also explains a shutdown that waits for the disk.
  const watchdogScope = yield* Scope.fork(yield* Effect.scope)
  // A scope closes in reverse order: the fibers end, then the last records are synced, then the files are closed.
  const fileScope = yield* Scope.fork(yield* Effect.scope)
  const active = yield* ActiveFile.make(file, target, {
    onFailure: fail,
    makeRoom: (error) => compactor.abandon(error)
  })
  yield* Effect.addFinalizer(() => Effect.exit(active.flush))
  const compactor: Compactor.Compactor = yield* Compactor.make({
    active,
    target,
    usage,
    cluster,
    pool,
    fileScope,
    onProgress: wakeUp
  })

  const commitPending = Effect.gen(function* () {
    if (compactor.isBehind()) return
    const began = clock.monotonicTimeNanosUnsafe()
    // No `yield*` until the plan is made: the changes of a step that ran in between would be in the snapshots, but not
    // in this batch.
    const batch = commitQueue.pending
    commitQueue.inFlight = batch
    commitQueue.pending = undefined
    const records = batch?.records ?? []
    const bytes = Records.encode(records)
    usage.addAll(records, bytes)
    const plan = compactor.plan(commitQueue.sources, bytes.length)
    if (batch !== undefined) {
      yield* active.commit(bytes)
      writeTime.updateUnsafe(Number(clock.monotonicTimeNanosUnsafe() - began) / 1e9, metrics)
      commitQueue.inFlight = undefined
      yield* Deferred.succeed(batch.committed, undefined)
    }
    if (plan !== undefined) yield* compactor.start(plan)
  })

  // Registers the metrics, so that they are exported from the start.
  yield* Metric.value(writeTime)
  yield* Metric.value(Compactor.compactions)
  yield* Effect.forkScoped(
    Effect.onError(Effect.forever(Effect.andThen(Queue.take(commitQueue.wakeUp), commitPending)), fail)
  )
  if (tickMs === undefined) return
  const getCommit = () => commitQueue.inFlight ?? (compactor.isBehind() ? commitQueue.pending : undefined)
  yield* Effect.forkIn(watchdog.run(target.path, getCommit), watchdogScope)
  // Wake the commit loop to write records that nobody waits for. A compaction may also have become due, because live
  // data can shrink without new records.
  const tick = active.verify.pipe(Effect.andThen(active.flush), Effect.map(wakeUp))
  yield* Effect.forkScoped(Effect.forever(Effect.delay(tick, tickMs)))
})

const make = Effect.fnUntraced(function* (options: Options, failure: CommitQueue["failure"]) {
  const { checkName, cluster, folder: parent, platform, syncsEachCommit } = options
  const context = yield* Effect.context<FileSystem.FileSystem | Scope.Scope>()
  const commitQueue: CommitQueue = {
    pending: undefined,
    inFlight: undefined,
    sources: [],
    wakeUp: yield* Queue.sliding<void>(1),
    failure
  }

  const watchdog = yield* Watchdog.make

  const open: Journal.Keeper["open"] = (node, initial, restore) => {
    const folder = `${parent}/${NodeFolder.nameOf(node)}`
    return Effect.gen(function* () {
      const target: Recovery.Target = {
        folder,
        path: `${folder}/journal`,
        draftPath: `${folder}/journal.new`,
        cluster,
        bootId: yield* platform.bootId,
        syncsEachCommit
      }
      if (checkName !== undefined) yield* checkName(node)
      yield* Folders.make(folder, platform.dirname, { mode: Folders.folderMode })
      yield* NodeFolder.lock(platform.lock, target)
      const executor = yield* FileSystemExecutor.make(watchdog.watch, platform.freeBytes)
      yield* Recovery.prepare(target, executor, platform.dirname)
      const threads = yield* platform.startThreads?.(target.path, watchdog.watch) ?? Effect.undefined
      const pool = threads ?? { reserve: Effect.succeed(executor) }
      let state = initial
      const usage = new Usage()
      const opened = yield* Recovery.open(target, pool, (record, bytes) => {
        state = restore(state, record)
        usage.add(record, bytes)
      })
      yield* start(commitQueue, target, opened, usage, watchdog, platform.tickMs)
      return state
    }).pipe(
      Effect.catchTag(["PlatformError", "FileChanged", "NoRoom"], (error) =>
        NodeFolder.refuse(folder, error, platform.userId?.())
      ),
      Effect.catch((error) => Effect.andThen(Deferred.fail(commitQueue.failure, error), Effect.never)),
      Effect.provideContext(context)
    )
  }

  const journal: Journal.Keeper = {
    open,
    stalls: watchdog.stalls,
    awaitFailed: Effect.exit(Deferred.await(commitQueue.failure)),
    note: (records) => {
      if (records.length === 0) return
      commitQueue.pending ??= { records: [], committed: Deferred.makeUnsafe() }
      for (const record of records) commitQueue.pending.records.push(record)
    },
    enableCompaction: (sources) => {
      commitQueue.sources = sources
      Queue.offerUnsafe(commitQueue.wakeUp, undefined)
    },
    synced: Effect.interruptible(
      Effect.suspend(() => {
        if (commitQueue.pending !== undefined) Queue.offerUnsafe(commitQueue.wakeUp, undefined)
        const last = commitQueue.pending ?? commitQueue.inFlight
        return last === undefined ? Effect.void : Deferred.await(last.committed)
      })
    )
  }
  return journal
})

const logShutdownFailure = ({ message }: JournalError): Effect.Effect<void> =>
  Effect.logError(`the journal has failed during the shutdown, and may lack the last writes: ${message}`)

/** Gives a node a journal. Fails when the journal does, also during the node's shutdown or in the last fsync. */
export const keepIn =
  (options: Options) =>
  <A, E, R>(node: Effect.Effect<A, E, R>): Effect.Effect<A, E | JournalError, R | FileSystem.FileSystem> =>
    Effect.flatMap(Deferred.make<never, JournalError>(), (failure) => {
      const failed = Deferred.await(failure)
      const running = Effect.flatMap(make(options, failure), (journal) =>
        Effect.raceFirst(Effect.provideService(node, Journal.Journal, journal), failed)
      )
      // The end of the node, or an interruption, decides the race before the journal has written its last records.
      return Effect.onExit(Effect.scoped(running), (exit) => {
        if (!Deferred.isDoneUnsafe(failure)) return Effect.void
        if (Exit.isSuccess(exit)) return failed
        // An interrupted fiber runs no error handlers, so nobody else would log the error.
        return Cause.hasInterrupts(exit.cause) ? Effect.tapError(failed, logShutdownFailure) : Effect.void
      })
    })
