/**
 * The input of `import`, which is read twice: to check it, and to write it.
 */
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Option from "effect/Option"
import * as Stream from "effect/Stream"
import * as Process from "../../Process.ts"
import * as Input from "../Input.ts"

/** A pipe can be read only once, so it is kept in memory. */
const maxPipedMiB = 256

const chunkBytes = 64 * 1024

/** The same bytes, each time that it is run. */
export type Source = Stream.Stream<Uint8Array, Process.UsageError>

const readPipe = Effect.fnUntraced(function* (file: string) {
  const chunks: Array<Uint8Array> = []
  let bytes = 0
  const advice = "save it as a file, which may have any size, and name that; nothing was imported"
  yield* Stream.runForEach(Input.bytesOf(file), (chunk) => {
    chunks.push(chunk)
    bytes += chunk.length
    return bytes <= maxPipedMiB * 1024 * 1024
      ? Effect.void
      : Effect.fail(
          Process.usage(`${Input.nameOf(file)}: has more than the ${maxPipedMiB} MiB that a pipe may have; ${advice}`)
        )
  })
  return Stream.fromIterable(chunks, { chunkSize: 1 })
})

/** Opens a file until the scope closes, or reads all of a pipe. A file that is replaced or appended to meanwhile stays as it was. */
export const open = Effect.fnUntraced(function* (file: string) {
  const fs = yield* FileSystem.FileSystem
  const unreadable = ({ message }: Error) => Process.usage(`${file} cannot be read (${message})`)
  if (file === "-" || (yield* Effect.mapError(fs.stat(file), unreadable)).type !== "File") return yield* readPipe(file)
  const handle = yield* Effect.mapError(fs.open(file), unreadable)
  const size = Number((yield* Effect.mapError(handle.stat, unreadable)).size)
  const source: Source = Stream.paginate(0, (position) =>
    Effect.gen(function* () {
      if (position === size) return [[], Option.none()] as const
      yield* Effect.mapError(handle.seek(BigInt(position), "start"), unreadable)
      const chunk = yield* Effect.mapError(handle.readAlloc(Math.min(chunkBytes, size - position)), unreadable)
      if (Option.isNone(chunk)) return yield* Process.usage(`${file}: has become shorter while it was read`)
      return [[chunk.value], Option.some(position + chunk.value.length)] as const
    })
  )
  return source
})
