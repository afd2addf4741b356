/**
 * The stderr of nodes: saved to one file per node, shown on the terminal, or both.
 */
import type * as Cause from "effect/Cause"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as FileSystem from "effect/FileSystem"
import * as Path from "effect/Path"
import * as Predicate from "effect/Predicate"
import * as Queue from "effect/Queue"
import * as Stream from "effect/Stream"
import * as Lines from "../../node/protocol/Lines.ts"
import type { NodeId } from "../../node/protocol/Message.ts"
import { CappedLog } from "./CappedLog.ts"

/** The subfolder for the logs, within the folder of the run. */
const name = "node-logs"

/** The size limit of each file. A node that floods its log must not fill the disk. */
const maxBytes = 100_000_000

/** Removes the logs of an earlier run and nothing else. */
export const discard = Effect.fnUntraced(function* (folder: string) {
  const fs = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  const logs = path.join(folder, name)
  if (!(yield* fs.exists(logs))) return
  for (const file of yield* fs.readDirectory(logs)) if (file.endsWith(".log")) yield* fs.remove(path.join(logs, file))
  if ((yield* fs.readDirectory(logs)).length === 0) yield* fs.remove(logs, { recursive: true })
})

/** Replaces the logs of a run with those of another run of the same nodes. */
export const copy = Effect.fnUntraced(function* (from: string, to: string) {
  const fs = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  yield* fs.copy(path.join(from, name), path.join(to, name), { overwrite: true })
})

/** Opens a file for the log of a node. */
const open = Effect.fnUntraced(function* (path: string) {
  const fs = yield* FileSystem.FileSystem
  const queue = yield* Queue.unbounded<Uint8Array, Cause.Done>()
  const fiber = yield* Effect.forkScoped(Stream.run(Stream.fromQueue(queue), fs.sink(path)))
  const log = new CappedLog(maxBytes, (bytes) => void Queue.offerUnsafe(queue, bytes))
  return {
    add: (bytes: Uint8Array): void => log.add(bytes),
    /** Flushes and closes the file, and returns its size. */
    close: Effect.sync(() => log.close()).pipe(
      Effect.andThen(Queue.end(queue)),
      Effect.andThen(Fiber.join(fiber)),
      Effect.andThen(fs.stat(path)),
      Effect.map(({ size }) => size)
    )
  }
})

/** Prints the nodes' stderr line by line, prefixed with the node's name. */
const makePrinter = () => {
  const rests = new Map<NodeId, Lines.PartialLine>()
  const print = (node: NodeId, lines: ReadonlyArray<Lines.Line>): void => {
    for (const line of lines) {
      // oxlint-disable-next-line no-console -- this runs in a child process's data callback, outside any Effect
      console.error(`${node}: ${Predicate.isString(line) ? line : `(${line.reason})`}`)
    }
  }
  return Effect.acquireRelease(
    Effect.succeed((node: NodeId, bytes: Uint8Array): void => {
      const [rest, lines] = Lines.push(rests.get(node) ?? Lines.start, bytes)
      rests.set(node, rest)
      print(node, lines)
    }),
    // Flush each node's last line, which may lack its line feed.
    () => Effect.sync(() => rests.forEach((rest, node) => print(node, Lines.end(rest))))
  )
}

/** Makes the log sink for these nodes. `folder` is the folder of the run; undefined if no files are wanted. */
export const make = Effect.fnUntraced(function* (
  folder: string | undefined,
  nodes: ReadonlyArray<NodeId>,
  isShown: boolean
) {
  const path = yield* Path.Path
  const files = new Map<NodeId, Effect.Success<ReturnType<typeof open>>>()
  if (folder !== undefined) {
    yield* discard(folder)
    yield* FileSystem.FileSystem.use((fs) => fs.makeDirectory(path.join(folder, name), { recursive: true }))
    for (const node of nodes) {
      files.set(node, yield* open(path.join(folder, name, `${encodeURIComponent(node)}.log`)))
    }
  }
  const print = isShown ? yield* makePrinter() : undefined
  return {
    log: (node: NodeId, bytes: Uint8Array): void => {
      files.get(node)?.add(bytes)
      print?.(node, bytes)
    },
    /** Flushes and closes the files, and returns one entry with their total size. */
    written: Effect.map(
      Effect.forEach([...files.values()], ({ close }) => close),
      (sizes) => (sizes.length === 0 ? [] : [{ name, size: sizes.reduce((sum, size) => sum + size, 0n) }])
    )
  }
})
