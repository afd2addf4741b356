/**
 * The input of `import`, which is read more than once: to check it, and to write it. A pipe can be read only once, so
 * it is spooled to a file.
 */
import { randomUUID } from "node:crypto"
import { tmpdir } from "node:os"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Option from "effect/Option"
import * as Result from "effect/Result"
import * as Stream from "effect/Stream"
import * as Process from "../../Process.ts"
import * as Input from "../Input.ts"

/** How much of a pipe may stay in memory because the temporary folder is full or read-only, as in many containers. */
const maxUnspooledMiB = 256

/** The rows of a small chunk die before the garbage collector has to copy them, which saves time and memory. */
const chunkBytes = 16 * 1024

/** A stream of the input that can be run repeatedly, and yields the same bytes each time. */
export type Source = Stream.Stream<Uint8Array, Process.UsageError>

const unreadable =
  (name: string) =>
  ({ message }: Error): Process.UsageError =>
    Process.usage(`${name} cannot be read (${message})`)

/** Streams the first `sizeBytes` bytes of an open file. */
const readFile = (name: string, handle: FileSystem.File, sizeBytes: number): Source =>
  Stream.paginate(0, (position) =>
    Effect.gen(function* () {
      if (position === sizeBytes) return [[], Option.none()] as const
      const chunk = yield* handle
        .seek(BigInt(position), "start")
        .pipe(
          Effect.andThen(handle.readAlloc(Math.min(chunkBytes, sizeBytes - position))),
          Effect.mapError(unreadable(name))
        )
      if (Option.isNone(chunk)) return yield* Process.usage(`${name}: has become shorter while it was read`)
      return [[chunk.value], Option.some(position + chunk.value.length)] as const
    })
  )

/** Opens a file and unlinks it at once, so that nothing is left behind even if the process is killed. */
const openSpool = Effect.gen(function* () {
  const fs = yield* FileSystem.FileSystem
  const path = `${tmpdir()}/maelstrom-gossip-${randomUUID()}`
  return yield* Effect.tap(fs.open(path, { flag: "wx+", mode: 0o600 }), () => fs.remove(path))
}).pipe(Effect.uninterruptible)

const readPipe = Effect.fnUntraced(function* (file: string) {
  const name = Input.nameOf(file)
  const spool = yield* Effect.result(openSpool)
  const unspooled: Array<Uint8Array> = []
  let writable = spool
  let spooledBytes = 0
  let unspooledBytes = 0
  const keep = Effect.fnUntraced(function* (chunk: Uint8Array) {
    if (Result.isSuccess(writable)) {
      writable = yield* Effect.result(Effect.as(writable.success.writeAll(chunk), writable.success))
    }
    if (Result.isSuccess(writable)) return void (spooledBytes += chunk.length)
    unspooled.push(chunk)
    unspooledBytes += chunk.length
    if (unspooledBytes <= maxUnspooledMiB * 1024 * 1024) return
    return yield* Process.usage(
      `${name}: nothing was imported, because ${tmpdir()} cannot hold a copy of it (${writable.failure.message}), ` +
        `and the rest has more than the ${maxUnspooledMiB} MiB that are kept in memory; set TMPDIR to a folder with room`
    )
  })
  yield* Stream.runForEach(Input.bytesOf(file), keep)
  const spooled = Result.isSuccess(spool) ? readFile(name, spool.success, spooledBytes) : Stream.empty
  return Stream.concat(spooled, Stream.fromIterable(unspooled, { chunkSize: 1 }))
})

/**
 * Opens a file until the scope closes, or spools all of a pipe. If the file is replaced or appended to in the meantime,
 * every pass still reads the original content.
 */
export const open = Effect.fnUntraced(function* (file: string) {
  const fs = yield* FileSystem.FileSystem
  if (file === "-" || (yield* Effect.mapError(fs.stat(file), unreadable(file))).type !== "File") {
    return yield* readPipe(file)
  }
  const handle = yield* Effect.mapError(fs.open(file), unreadable(file))
  return readFile(file, handle, Number((yield* Effect.mapError(handle.stat, unreadable(file))).size))
})
