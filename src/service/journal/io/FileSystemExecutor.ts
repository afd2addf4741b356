/**
 * Runs file operations on Effect's `FileSystem`, such as a simulated disk or a user's own implementation.
 */
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as FileSystem from "effect/FileSystem"
import * as Option from "effect/Option"
import type { PlatformError } from "effect/PlatformError"
import * as Scope from "effect/Scope"
import type { Watch } from "../Watchdog.ts"
import type { Executor } from "./Executor.ts"
import { findMismatch, type Operation, type Result } from "./Operation.ts"

/** Device and inode of a file. */
export const idOf = ({ dev, ino }: FileSystem.File.Info): string => `${dev}:${Option.getOrElse(ino, () => 0)}`

/** Stands in for statfs, which `FileSystem` lacks: the free space on the disk of a path, or `Infinity`. */
export type FreeBytes = (path: string) => Effect.Effect<number>

interface OpenFile {
  readonly file: FileSystem.File
  readonly scope: Scope.Closeable
}

/** Makes an executor that runs any number of lists concurrently. Its descriptors are its own, not the system's. */
export const make = Effect.fnUntraced(function* (watch: Watch, freeBytes: FreeBytes = () => Effect.succeed(Infinity)) {
  const fs = yield* FileSystem.FileSystem
  const openFiles = new Map<number, OpenFile>()
  let lastFd = 0

  const lookUp = (fd: number): OpenFile => {
    const found = openFiles.get(fd)
    if (found === undefined) throw new Error(`the file descriptor ${fd} is not open`)
    return found
  }

  const perform = (operation: Operation): Effect.Effect<Result, PlatformError> => {
    switch (operation.call) {
      case "open": {
        const { flag, mode, path } = operation
        const scope = Scope.makeUnsafe()
        return Effect.map(Scope.provide(fs.open(path, { flag, mode }), scope), (file) => {
          openFiles.set(++lastFd, { file, scope })
          return lastFd
        })
      }
      case "close": {
        const { scope } = lookUp(operation.fd)
        openFiles.delete(operation.fd)
        return Scope.close(scope, Exit.void)
      }
      case "fdatasync":
      case "fsync":
        return lookUp(operation.fd).file.sync
      case "read":
        return Effect.map(
          lookUp(operation.fd).file.readAlloc(operation.length, { position: BigInt(operation.position) }),
          Option.getOrElse(() => new Uint8Array())
        )
      case "write":
        return lookUp(operation.fd).file.writeAll(operation.bytes)
      case "truncate":
        return lookUp(operation.fd).file.truncate(operation.size)
      case "stat":
        return Effect.map(fs.stat(operation.path), (info) => ({ id: idOf(info), size: Number(info.size) }))
      case "statfs":
        return freeBytes(operation.path)
      case "rename":
        return fs.rename(operation.from, operation.to)
      case "unlink":
        return fs.remove(operation.path)
    }
  }

  const performAll = Effect.fnUntraced(function* (operations: ReadonlyArray<Operation>, results: Array<Result>) {
    for (const operation of operations) {
      const result = yield* perform(operation)
      const failure = findMismatch(operation, result)
      if (failure !== undefined) return { results, failure }
      results.push(result)
    }
    return { results }
  })

  const executor: Executor = (operations) =>
    Effect.suspend(() => {
      const results: Array<Result> = []
      return watch(performAll(operations, results), () => results.length).pipe(
        Effect.catch((failure) => Effect.succeed({ results, failure })),
        Effect.uninterruptible
      )
    })
  return executor
})
