/**
 * An append-only file that detects when it is removed, replaced, or written by another process. It keeps track of its
 * size, and turns a list of actions into one list of operations for its executor.
 */
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Scope from "effect/Scope"
import * as Folders from "./Folders.ts"
import * as Executor from "./io/Executor.ts"
import type { Operation } from "./io/Operation.ts"
import { FileChanged, type IoError, isNotFound } from "./JournalError.ts"
import type * as Reader from "./Reader.ts"

/** Something to do with a file. It becomes an operation once the size that the file will have by then is known. */
export type Action = (file: { readonly fd: number; readonly id: string; readonly size: number }) => Operation

/** Appends bytes. */
export const append =
  (bytes: Uint8Array): Action =>
  ({ fd }) => ({ call: "write", fd, bytes })

/** Cuts the file off at this size. */
export const truncate =
  (size: number): Action =>
  ({ fd }) => ({ call: "truncate", fd, size })

/** fdatasync also syncs the size of the file, which is all the metadata that replay needs. */
export const sync: Action = ({ fd }) => ({ call: "fdatasync", fd })

/**
 * Fails unless the path still names this file, and no other process has changed its size. Writes to a file that was
 * removed still succeed, but no later process finds them.
 */
export const verify =
  (path: string): Action =>
  ({ id, size }) => ({ call: "stat", path, expected: { id, size } })

/** Fails unless the disk of a folder has this much free space. */
export const requireFreeSpace =
  (folder: string, minFreeBytes: number): Action =>
  () => ({ call: "statfs", path: folder, minFreeBytes })

/** The action that has ended a list. */
export interface Failure {
  readonly index: number
  readonly error: IoError
}

/** An open file. Run one list of actions at a time. Only reads and `syncInBackground` may overlap with a list. */
export interface AppendFile {
  /** The executor that is reserved for this file. */
  readonly executor: Executor.Executor
  /** The size after the last append that succeeded. One that failed may have left some of its bytes beyond that. */
  readonly size: () => number
  /** The size that the last successful fsync has covered. */
  readonly syncedSize: () => number
  /** Runs actions in order until one fails, in one round trip to the executor. */
  readonly run: (...actions: ReadonlyArray<Action>) => Effect.Effect<void, IoError>
  /** Like `run`, but says which action has failed; undefined if none has. */
  readonly attempt: (actions: ReadonlyArray<Action>) => Effect.Effect<Failure | undefined>
  /** Fsyncs on another executor, so that appends can go on. */
  readonly syncInBackground: Effect.Effect<void, IoError>
  /** Reads the file on an executor. Default: the file's own. */
  readonly source: (executor?: Executor.Executor) => Reader.Source
  /** Closes the file before its scope does. */
  readonly close: Effect.Effect<void>
}

const sizeAfter = (operation: Operation, size: number): number => {
  if (operation.call === "write") return size + operation.bytes.length
  return operation.call === "truncate" ? operation.size : size
}

const openIn = Effect.fnUntraced(function* (scope: Scope.Closeable, path: string, pool: Executor.Pool) {
  const executor = yield* Scope.provide(pool.reserve, scope)
  const fd = yield* Scope.provide(Executor.open(executor, { path, flag: "a+", mode: Folders.fileMode }), scope)
  const opened = yield* Executor.runOne(executor, { call: "stat", path })
  let { size } = opened
  let syncedSize = 0

  const attempt: AppendFile["attempt"] = Effect.fnUntraced(function* (actions) {
    let plannedSize = size
    const operations = actions.map((action) => {
      const operation = action({ fd, id: opened.id, size: plannedSize })
      plannedSize = sizeAfter(operation, plannedSize)
      return operation
    })
    const { failure, results } = yield* executor(operations)
    for (const operation of operations.slice(0, results.length)) {
      size = sizeAfter(operation, size)
      if (operation.call === "fdatasync") syncedSize = size
    }
    if (failure === undefined) return undefined
    const index = results.length
    const error = Executor.toIoError(failure)
    const isRemoved = operations[index]?.call === "stat" && isNotFound(error)
    return { index, error: isRemoved ? new FileChanged({ message: "it or its folder was removed or renamed" }) : error }
  }, Effect.uninterruptible)

  const syncInBackground = Effect.gen(function* () {
    const background = yield* pool.reserve
    const coveredSize = size
    yield* Executor.runOne(background, { call: "fdatasync", fd })
    syncedSize = coveredSize
  })

  const file: AppendFile = {
    executor,
    size: () => size,
    syncedSize: () => syncedSize,
    run: (...actions) =>
      Effect.flatMap(attempt(actions), (failure) => (failure === undefined ? Effect.void : Effect.fail(failure.error))),
    attempt,
    syncInBackground: Effect.scoped(syncInBackground),
    source:
      (reader = executor) =>
      (position, length) =>
        Executor.runOne(reader, { call: "read", fd, position, length }),
    close: Scope.close(scope, Exit.void)
  }
  return file
})

/** Opens a file until the scope closes, and creates it if there is none. It reserves an executor while it is open. */
export const open = Effect.fnUntraced(function* (path: string, pool: Executor.Pool) {
  const scope = yield* Scope.fork(yield* Effect.scope)
  return yield* Effect.onError(openIn(scope, path, pool), () => Scope.close(scope, Exit.void))
})
