/**
 * What a journal gets from Node beyond `FileSystem`: file descriptors, I/O threads and statfs.
 */
import { statfs } from "node:fs"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Predicate from "effect/Predicate"
import * as AddressSpace from "../../node/runtime/environment/AddressSpace.ts"
import type { FreeBytes } from "./io/FileSystemExecutor.ts"
import { freeBytesOf } from "./io/Operation.ts"
import * as ThreadPool from "./io/ThreadPool.ts"
import { reasonOf } from "./JournalError.ts"
import type { Watch } from "./Watchdog.ts"

/** The descriptor of a file that Node's `FileSystem` has opened; undefined for other implementations. */
export const descriptorOf = (file: FileSystem.File): number | undefined =>
  "fd" in file && Predicate.isNumber(file.fd) ? file.fd : undefined

/** Deno's threads cannot share file descriptors, and Bun 1.3 exits while the journal waits for a thread to end. */
// oxlint-disable-next-line no-restricted-globals -- Effect has no service that names the runtime
const isDenoOrBun = (): boolean => "deno" in process.versions || "bun" in process.versions

const warnOfSharedPool = (path: string, reason: string): Effect.Effect<undefined> =>
  Effect.as(
    Effect.logWarning(
      `no thread can be started for ${path} (${reason}), so other work in Node's thread pool can delay ` +
        "reads and writes: remove that cause, and restart the node"
    ),
    undefined
  )

/**
 * Starts the I/O threads for an existing journal. Returns undefined if the `FileSystem` is not Node's, because the
 * threads would bypass it. It also returns undefined on Deno and Bun, and if this process cannot start a thread.
 */
export const startThreads = Effect.fnUntraced(function* (path: string, watch: Watch) {
  const fs = yield* FileSystem.FileSystem
  const fd = yield* Effect.scoped(Effect.map(fs.open(path, { flag: "a+" }), descriptorOf))
  if (fd === undefined || isDenoOrBun()) return undefined
  if (yield* AddressSpace.isLimited) return yield* warnOfSharedPool(path, "ulimit -v limits the address space")
  return yield* Effect.catch(ThreadPool.make(watch), (error) => warnOfSharedPool(path, reasonOf(error)))
})

/** The free space on the disk of a journal that has no I/O threads. */
export const freeBytes: FreeBytes = (path) =>
  Effect.callback((resume) => {
    statfs(path, (error, stats) => resume(Effect.succeed(error === null ? freeBytesOf(stats) : Infinity)))
  })
