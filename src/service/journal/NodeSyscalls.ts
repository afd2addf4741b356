/**
 * The system calls of a group commit, straight from `node:fs`, because `FileSystem` has no fdatasync or statfs.
 *
 * A synchronous write or `stat` would be cheaper than a trip through the thread pool. But on a stalled disk it would
 * block the whole process, which could then neither answer its probes nor log the stall.
 */
import { fdatasync, stat, statfsSync, type Stats, write } from "node:fs"
import * as Effect from "effect/Effect"
import type * as FileSystem from "effect/FileSystem"
import * as PlatformError from "effect/PlatformError"
import * as Predicate from "effect/Predicate"
import type { FastPath, Syscalls } from "./AppendFile.ts"
import { errnoOf } from "./JournalError.ts"

/** The descriptor of a file that Node's `FileSystem` has opened; undefined for other implementations. */
export const descriptorOf = (file: FileSystem.File): number | undefined =>
  "fd" in file && Predicate.isNumber(file.fd) ? file.fd : undefined

const failure = (method: string, cause: unknown) =>
  PlatformError.systemError({
    _tag: errnoOf(cause) === "ENOENT" ? "NotFound" : "Unknown",
    module: "FileSystem",
    method,
    cause
  })

const runInPool = <A>(
  method: string,
  call: (done: (error: Error | null, result: A) => void) => void
): Effect.Effect<A, PlatformError.PlatformError> =>
  Effect.callback((resume) => {
    call((error, result) => resume(error === null ? Effect.succeed(result) : Effect.fail(failure(method, error))))
  })

/** The system calls for a file that has a descriptor. */
export const fastPath: FastPath = (file) => {
  const fd = descriptorOf(file)
  if (fd === undefined) return undefined
  const append: Syscalls["append"] = (bytes) =>
    Effect.flatMap(
      runInPool<number>("write", (done) => write(fd, bytes, done)),
      (written) => (written < bytes.length ? append(bytes.subarray(written)) : Effect.void)
    )

  return {
    append,
    // fdatasync also syncs the size of the file, which is all the metadata that replay needs.
    sync: runInPool<void>("fdatasync", (done) => fdatasync(fd, done)),
    stat: (path) =>
      Effect.map(
        runInPool<Stats>("stat", (done) => stat(path, done)),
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
