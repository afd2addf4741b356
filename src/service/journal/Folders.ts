/**
 * Creates and fsyncs a journal's folder, so that only its owner has access, and its entries survive a power cut.
 */
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import type * as PlatformError from "effect/PlatformError"
import type * as Scope from "effect/Scope"
import * as Executor from "./io/Executor.ts"
import { errnoOf, type IoError, isDiskFull } from "./JournalError.ts"

/** Returns the parent of a path. The topmost folder is its own parent. */
export type Dirname = (path: string) => string

/** The mode of a journal's folder. */
export const folderMode = 0o700

/** The mode of the files in it. */
export const fileMode = 0o600

/**
 * Some systems cannot fsync a folder, and refuse in various ways. Only these errors, and a full disk, are real
 * failures.
 */
const diskErrors = new Set<unknown>(["EIO", "EMFILE", "ENFILE"])

const isUnsupported = (error: IoError): boolean =>
  error._tag === "PlatformError" && !isDiskFull(error) && !diskErrors.has(errnoOf(error.reason.cause))

/** A folder that is open. */
export interface OpenFolder {
  /** Fsyncs the folder, which makes the creation and renaming of its files durable. */
  readonly sync: Effect.Effect<void, IoError>
}

/** Opens a folder until the scope closes. */
export const open = (executor: Executor.Executor, folder: string): Effect.Effect<OpenFolder, IoError, Scope.Scope> =>
  Executor.open(executor, { path: folder, flag: "r" }).pipe(
    Effect.map((fd) => ({
      sync: Effect.catchIf(Executor.runOne(executor, { call: "fsync", fd }), isUnsupported, () => Effect.void)
    })),
    Effect.catchIf(isUnsupported, () => Effect.succeed({ sync: Effect.void }))
  )

/** Opens a folder, fsyncs it, and closes it. */
export const sync = (executor: Executor.Executor, folder: string): Effect.Effect<void, IoError> =>
  Effect.scoped(Effect.flatMap(open(executor, folder), (opened) => opened.sync))

/** Fsyncs all ancestors of a folder, which makes its whole path durable. */
export const syncAncestors = Effect.fnUntraced(function* (
  executor: Executor.Executor,
  folder: string,
  dirname: Dirname
) {
  for (let child = folder; dirname(child) !== child; child = dirname(child)) yield* sync(executor, dirname(child))
})

/**
 * Makes a folder and its missing parents, without fsync. It avoids Node's recursive `mkdir`, which hangs on a path in
 * /proc.
 */
export const make: (
  folder: string,
  dirname: Dirname,
  options?: { readonly mode?: number }
) => Effect.Effect<void, PlatformError.PlatformError, FileSystem.FileSystem> = Effect.fnUntraced(
  function* (folder, dirname, options) {
    const fs = yield* FileSystem.FileSystem
    const parent = dirname(folder)
    const mkdir = fs.makeDirectory(folder, options)
    yield* Effect.catchReason(mkdir, "PlatformError", "NotFound", () =>
      Effect.andThen(make(parent, dirname, options), mkdir)
    )
  },
  Effect.catchReason("PlatformError", "AlreadyExists", () => Effect.void)
)
