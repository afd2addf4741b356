/**
 * The system calls of a group commit, straight from `node:fs`.
 *
 * `FileSystem` has no fdatasync or statfs, and hands every call to the thread pool, which costs more processor time
 * than the call. Appending and `stat` only touch the kernel's caches, so here they are synchronous; only the fdatasync
 * waits in the pool.
 */
import { fdatasync, statfsSync, statSync, writeSync } from "node:fs"
import * as Effect from "effect/Effect"
import type * as FileSystem from "effect/FileSystem"
import * as PlatformError from "effect/PlatformError"
import * as Predicate from "effect/Predicate"
import type { FastPath } from "./AppendFile.ts"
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

/** The system calls for a file that has a descriptor. */
export const fastPath: FastPath = (file) => {
  const fd = descriptorOf(file)
  if (fd === undefined) return undefined
  return {
    append: (bytes) =>
      Effect.try({
        try: () => {
          for (let written = 0; written < bytes.length;) written += writeSync(fd, bytes, written)
        },
        catch: (cause) => failure("write", cause)
      }),
    // fdatasync also syncs the size of the file, which is all the metadata that replay needs.
    sync: Effect.callback((resume) => {
      fdatasync(fd, (error) => resume(error === null ? Effect.void : Effect.fail(failure("fdatasync", error))))
    }),
    stat: (path) =>
      Effect.try({
        try: () => {
          const { dev, ino, size } = statSync(path)
          return { id: `${dev}:${ino}`, size }
        },
        catch: (cause) => failure("stat", cause)
      })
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
