/**
 * An append-only file that detects when it is removed, replaced, or written by another process.
 */
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as FileSystem from "effect/FileSystem"
import * as Option from "effect/Option"
import type { PlatformError } from "effect/PlatformError"
import * as Scope from "effect/Scope"
import { FileChanged, type IoError } from "./JournalError.ts"
import * as Folders from "./Folders.ts"
import type { Watch } from "./Watchdog.ts"

/** The identity and size of the file at a path. */
export interface Stat {
  /** Device and inode. */
  readonly id: string
  readonly size: number
}

/** The system calls of a group commit. */
export interface Syscalls {
  readonly append: (bytes: Uint8Array) => Effect.Effect<void, PlatformError>
  readonly sync: Effect.Effect<void, PlatformError>
  readonly stat: (path: string) => Effect.Effect<Stat, PlatformError>
}

/** Offers faster system calls for a file than those of `FileSystem`, if it can. */
export type FastPath = (file: FileSystem.File) => Syscalls | undefined

/** Device and inode of a file. */
export const idOf = ({ dev, ino }: FileSystem.File.Info): string => `${dev}:${Option.getOrElse(ino, () => 0)}`

/** An open file. */
export interface AppendFile {
  /** For reading. */
  readonly handle: Pick<FileSystem.File, "readAlloc">
  /** The size after the last append that succeeded. One that failed may have left some of its bytes beyond that. */
  readonly size: () => number
  /** The size that the last successful fsync has covered. */
  readonly syncedSize: () => number
  readonly append: (bytes: Uint8Array) => Effect.Effect<void, PlatformError>
  readonly truncate: (size: number) => Effect.Effect<void, PlatformError>
  readonly sync: Effect.Effect<void, PlatformError>
  /**
   * Fails unless the path still names this file, and no other process has changed its size. Writes to a file that was
   * removed still succeed, but no later process finds them. Must not run during an `append`.
   */
  readonly verify: (path: string) => Effect.Effect<void, IoError>
  /** Closes the file before its scope does. */
  readonly close: Effect.Effect<void>
}

const changed = (message: string) => Effect.fail(new FileChanged({ message }))

/** Opens a file until the scope closes, and creates it if there is none. */
export const open = Effect.fnUntraced(function* (
  path: string,
  { fastPath, watch }: { readonly fastPath: FastPath | undefined; readonly watch: Watch }
) {
  const fs = yield* FileSystem.FileSystem
  const scope = yield* Scope.fork(yield* Effect.scope)
  const handle = yield* Scope.provide(watch(fs.open(path, { flag: "a+", mode: Folders.fileMode })), scope)
  const { append, stat, sync }: Syscalls = fastPath?.(handle) ?? {
    append: (bytes) => handle.writeAll(bytes),
    sync: handle.sync,
    stat: (name) => Effect.map(fs.stat(name), (info) => ({ id: idOf(info), size: Number(info.size) }))
  }
  const opened = yield* watch(stat(path))
  let { size } = opened
  let syncedSize = 0
  // Writes are uninterruptible, because a file must not be closed while the system uses its descriptor.
  const file: AppendFile = {
    handle: { readAlloc: (length, options) => watch(handle.readAlloc(length, options)) },
    size: () => size,
    syncedSize: () => syncedSize,
    append: (bytes) => Effect.uninterruptible(Effect.map(watch(append(bytes)), () => void (size += bytes.length))),
    truncate: (length) =>
      Effect.uninterruptible(Effect.map(watch(handle.truncate(length)), () => void (size = length))),
    sync: Effect.suspend(() => {
      const covered = size
      return Effect.uninterruptible(Effect.map(watch(sync), () => void (syncedSize = covered)))
    }),
    close: watch(Scope.close(scope, Exit.void)),
    verify: (name) =>
      Effect.matchEffect(watch(stat(name)), {
        onFailure: (error): Effect.Effect<void, IoError> =>
          error.reason._tag === "NotFound" ? changed("it or its folder was removed or renamed") : Effect.fail(error),
        onSuccess: (found) => {
          if (found.id !== opened.id) return changed("it or its folder was replaced")
          return found.size === size ? Effect.void : changed("another program has written to it")
        }
      })
  }
  return file
})
