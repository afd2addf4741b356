/**
 * The system calls of a group commit, straight from `node:fs`.
 *
 * A call on a stalled disk must wait in the thread pool, so that the node can report the stall. But a commit has four
 * calls, and a trip through the pool costs more than a write or a `stat`. So these two run synchronously if the disk
 * has just answered another call. The price: if a stall begins during a commit, and lets the running call finish, the
 * next call blocks the whole process. Its peers handle that as a pause.
 */
import { fdatasync, stat, statfsSync, type Stats, statSync, write, writeSync } from "node:fs"
import * as Effect from "effect/Effect"
import type * as FileSystem from "effect/FileSystem"
import * as PlatformError from "effect/PlatformError"
import * as Predicate from "effect/Predicate"
import type { FastPath, Syscalls } from "./AppendFile.ts"
import { errnoOf } from "./JournalError.ts"

/** The descriptor of a file that Node's `FileSystem` has opened; undefined for other implementations. */
export const descriptorOf = (file: FileSystem.File): number | undefined =>
  "fd" in file && Predicate.isNumber(file.fd) ? file.fd : undefined

/** The callback of a function of `node:fs`. */
type Done<A> = (error: Error | null, result: A) => void

const failure = (method: string, cause: unknown) =>
  PlatformError.systemError({
    _tag: errnoOf(cause) === "ENOENT" ? "NotFound" : "Unknown",
    module: "FileSystem",
    method,
    cause
  })

/** The system calls for a file that has a descriptor. */
export const fastPath: FastPath = (file) => {
  const fd = descriptorOf(file)
  if (fd === undefined) return undefined
  /** True while the fiber that a call in the pool has resumed runs, until that fiber waits again. */
  let hasJustAnswered = false

  const runInPool = <A>(method: string, call: (done: Done<A>) => void): Effect.Effect<A, PlatformError.PlatformError> =>
    Effect.callback((resume) => {
      call((error, result) => {
        hasJustAnswered = true
        resume(error === null ? Effect.succeed(result) : Effect.fail(failure(method, error)))
        hasJustAnswered = false
      })
    })

  const run = <A>(method: string, callSync: () => A, call: (done: Done<A>) => void) =>
    Effect.suspend(() =>
      hasJustAnswered
        ? Effect.try({ try: callSync, catch: (cause) => failure(method, cause) })
        : runInPool(method, call)
    )

  const append: Syscalls["append"] = (bytes) =>
    Effect.flatMap(
      run<number>(
        "write",
        () => writeSync(fd, bytes),
        (done) => write(fd, bytes, done)
      ),
      (written) => (written < bytes.length ? append(bytes.subarray(written)) : Effect.void)
    )

  return {
    append,
    // fdatasync also syncs the size of the file, which is all the metadata that replay needs.
    sync: runInPool<void>("fdatasync", (done) => fdatasync(fd, done)),
    stat: (path) =>
      Effect.map(
        run<Stats>(
          "stat",
          () => statSync(path),
          (done) => stat(path, done)
        ),
        ({ dev, ino, size }) => ({ id: `${dev}:${ino}`, size })
      )
  }
}

/**
 * The bytes that an unprivileged user may still write to the file system of a folder; `Infinity` if the system does not
 * say.
 */
export const freeBytes = (folder: string): number => {
  try {
    const { bavail, blocks, bsize } = statfsSync(folder)
    // File systems without a fixed size report no blocks at all.
    return blocks === 0 ? Infinity : bavail * bsize
  } catch {
    return Infinity
  }
}
