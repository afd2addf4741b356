/**
 * An executor runs lists of file operations, and knows nothing of journals. A real node's executors are threads
 * (ThreadPool.ts). A simulated node's executor runs the same lists on a simulated disk (FileSystemExecutor.ts).
 */
import * as Effect from "effect/Effect"
import type { PlatformError } from "effect/PlatformError"
import type * as Scope from "effect/Scope"
import { FileChanged, type IoError, NoRoom } from "../JournalError.ts"
import type { Mismatch, Operation, Outcome, Results } from "./Operation.ts"

/**
 * Runs operations in order until one fails. It is uninterruptible, because a file must not be closed while the system
 * uses its descriptor.
 */
export type Executor = (operations: ReadonlyArray<Operation>) => Effect.Effect<Outcome<PlatformError>>

/** The executors of a journal. Each may use the descriptors that another has opened, but must not close them. */
export interface Pool {
  /** Reserves an executor until the scope closes. If possible, it is one that nobody else has reserved. */
  readonly reserve: Effect.Effect<Executor, never, Scope.Scope>
}

/** The error for the failure of an operation. */
export const toIoError = (failure: PlatformError | Mismatch): IoError => {
  switch (failure) {
    case "other file":
      return new FileChanged({ message: "it or its folder was replaced" })
    case "other size":
      return new FileChanged({ message: "another program has written to it" })
    case "too little space":
      return new NoRoom({ message: "the disk is nearly full" })
    default:
      return failure
  }
}

type ResultOf<O extends Operation> = O["call"] extends keyof Results ? Results[O["call"]] : void

/** Runs one operation, and returns its result. */
export const runOne = <O extends Operation>(executor: Executor, operation: O): Effect.Effect<ResultOf<O>, IoError> =>
  Effect.flatMap(executor([operation]), ({ failure, results: [result] }) =>
    // A message from another thread has no type that could tie each result to its operation.
    failure === undefined ? Effect.succeed(result as ResultOf<O>) : Effect.fail(toIoError(failure))
  )

/**
 * Opens a file or a folder until the scope closes, and returns its descriptor. An error of `close` is ignored, because
 * only an fsync says whether data is on disk.
 */
export const open = (
  executor: Executor,
  options: Omit<Extract<Operation, { call: "open" }>, "call">
): Effect.Effect<number, IoError, Scope.Scope> =>
  Effect.acquireRelease(runOne(executor, { call: "open", ...options }), (fd) => executor([{ call: "close", fd }]))
