/**
 * The current file of a node's journal. Commits, background fsyncs and the switch to a compacted file are serialized
 * here, so that a sync marker is only written when everything before it is on disk.
 *
 * Commits have priority over compaction for disk space. A write that finds the disk full aborts the compaction, which
 * frees the space of its draft (the new file), and is retried once.
 */
import type * as Cause from "effect/Cause"
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import * as Semaphore from "effect/Semaphore"
import { type Action, append, type AppendFile, sync, truncate, verify } from "./AppendFile.ts"
import * as Folders from "./Folders.ts"
import * as Executor from "./io/Executor.ts"
import { type IoError, isDiskFull } from "./JournalError.ts"
import * as Records from "./Records.ts"
import type { Target } from "./Recovery.ts"

/** An error of the journal is fatal: it is reported to `onFailure`, and every operation from then on is interrupted. */
export interface ActiveFile {
  readonly current: () => AppendFile
  /** Appends records. When it is done, they may be acknowledged. */
  readonly commit: (bytes: Uint8Array) => Effect.Effect<void>
  /** Checks that no other program has removed, replaced or resized the file. */
  readonly verify: Effect.Effect<void>
  /**
   * Fsyncs the records that were committed without fsync, concurrently with new commits, and records that in the file.
   */
  readonly flush: Effect.Effect<void>
  /**
   * Blocks commits, lets `catchUp` complete the draft, and renames the draft over the journal. If this fails, the
   * journal is unchanged, and the node may continue. The caller closes the file that is left over.
   */
  readonly replace: (draft: AppendFile, catchUp: Effect.Effect<void, IoError>) => Effect.Effect<void, IoError>
}

/** What an active file needs from its owner. */
export interface Hooks {
  readonly onFailure: (cause: Cause.Cause<IoError>) => Effect.Effect<void>
  /** Called when the disk is full. It aborts any running compaction, and waits until its disk space is free. */
  readonly makeRoom: (error: IoError) => Effect.Effect<void>
}

/** A part of a commit that is retried as a whole if it finds the disk full. */
interface Stage {
  readonly actions: ReadonlyArray<Action>
  /** Undoes a partial write before the retry. A stage without `undo` is not retried. */
  readonly undo?: () => ReadonlyArray<Action>
}

/** Takes over a journal that was just opened. */
export const make = Effect.fnUntraced(function* (
  opened: AppendFile,
  { bootId, draftPath, folder, path, syncsEachCommit }: Target,
  { makeRoom, onFailure }: Hooks
) {
  const writing = yield* Semaphore.make(1)
  /** Keeps the file from being replaced during its background fsync. It is always taken before `writing`. */
  const flushing = yield* Semaphore.make(1)
  let file = opened
  /** Whether records were committed since the last sync marker. */
  let isDirty = false
  let hasFailed = false

  /**
   * Nothing is written after an error. A further record would make a torn line look like corruption, and a sync marker
   * would claim that records are on disk although their fsync has failed.
   */
  const orFail = <A>(operation: Effect.Effect<A, IoError>): Effect.Effect<A> =>
    Effect.catchCause(
      Effect.suspend(() => (hasFailed ? Effect.interrupt : operation)),
      (cause) => {
        hasFailed = true
        return Effect.andThen(onFailure(cause), Effect.interrupt)
      }
    ).pipe(Effect.uninterruptible)

  const exclusively = <A>(operation: Effect.Effect<A, IoError>) => writing.withPermit(orFail(operation))

  /**
   * Runs stages in one round trip to the executor. If a stage finds the disk full, this frees space, undoes the partial
   * write, retries that stage once, and goes on with the remaining stages.
   */
  const runStages: (...stages: ReadonlyArray<Stage>) => Effect.Effect<void, IoError> = Effect.fnUntraced(function* (
    ...stages
  ) {
    const failure = yield* file.attempt(stages.flatMap(({ actions }) => actions))
    if (failure === undefined) return
    const stageOfAction = stages.flatMap(({ actions }, stage) => actions.map(() => stage))
    const [failed, ...remaining] = stages.slice(stageOfAction[failure.index])
    if (failed?.undo === undefined || !isDiskFull(failure.error)) return yield* failure.error
    yield* makeRoom(failure.error)
    yield* runStages({ actions: [...failed.undo(), ...failed.actions] }, ...remaining)
  })

  const verifyStage: Stage = { actions: [verify(path)] }

  const appendStage = (bytes: Uint8Array): Stage => ({ actions: [append(bytes)], undo: () => [truncate(file.size())] })

  /**
   * Some file systems report a full disk only at the fsync. The kernel then forgets the unsynced bytes, so a second
   * fsync would prove nothing. So the file is truncated to its synced size, and the rest is written again. That rest is
   * only this commit and at most one sync marker, so no acknowledged record is cut off.
   */
  const appendAndSyncStage = (bytes: Uint8Array): Stage => {
    const syncedSize = file.syncedSize()
    const unsynced = file.size() > syncedSize ? Records.marker : new Uint8Array()
    return { actions: [append(bytes), sync], undo: () => [truncate(syncedSize), append(unsynced)] }
  }

  const commit = Effect.fnUntraced(function* (bytes: Uint8Array) {
    if (syncsEachCommit) {
      // Write the sync marker before acknowledging, so that recovery after a `kill -9` never mistakes an acknowledged
      // record for a torn write.
      yield* runStages(appendAndSyncStage(bytes), verifyStage, appendStage(Records.marker))
    } else {
      yield* runStages(appendStage(bytes), verifyStage)
      isDirty = true
    }
  })

  const markSynced = Effect.suspend(() => {
    isDirty = file.size() > file.syncedSize()
    const bytes = isDirty ? Records.encode([Records.checkpointRecord(bootId)]) : Records.marker
    return runStages(verifyStage, appendStage(bytes))
  })

  const flush = Effect.suspend(() =>
    isDirty ? Effect.andThen(orFail(file.syncInBackground), exclusively(markSynced)) : Effect.void
  )

  /**
   * Switches to the draft. A crash at any point leaves the old file or the draft as the journal, and each has all that
   * was committed.
   */
  const switchTo = Effect.fnUntraced(function* (
    draft: AppendFile,
    catchUp: Effect.Effect<void, IoError>,
    { sync: syncFolder }: Folders.OpenFolder
  ) {
    const old = file
    const completed = yield* catchUp.pipe(
      Effect.andThen(draft.run(append(Records.marker), sync, verify(draftPath))),
      Effect.result
    )
    // The rename must not overwrite a file that has replaced the journal meanwhile.
    yield* old.run(verify(path))
    const rename = Executor.runOne(draft.executor, { call: "rename", from: draftPath, to: path })
    const renamed = Result.isFailure(completed) ? completed : yield* Effect.result(rename)
    if (Result.isFailure(renamed)) return Result.fail(renamed.failure)
    file = draft
    isDirty = false
    // Until the folder is fsynced, a power cut may undo the rename, and so lose any commits to the new file.
    // If the disk is full, free space by closing the old file, which the rename has unlinked, and retry.
    yield* Effect.catchIf(syncFolder, isDiskFull, () => Effect.andThen(old.close, syncFolder))
    return Result.void
  })

  const active: ActiveFile = {
    current: () => file,
    commit: (bytes) => exclusively(commit(bytes)),
    verify: exclusively(runStages(verifyStage)),
    flush: flushing.withPermit(flush),
    replace: Effect.fnUntraced(function* (draft, catchUp) {
      // Open the folder first. After the rename, a lack of file descriptors would stop the node.
      const openFolder = yield* Folders.open(draft.executor, folder)
      yield* Effect.fromResult(yield* flushing.withPermit(exclusively(switchTo(draft, catchUp, openFolder))))
    }, Effect.scoped)
  }
  return active
})
