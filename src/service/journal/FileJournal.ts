/**
 * The journal, a write-ahead log in a file: whatever a node has acknowledged or sent survives a crash of its process.
 *
 * Records are written by group commit: one write and one fsync for all pending records. So the busier a node is, the
 * less each value costs. docs/reference/JOURNAL-FORMAT.md describes the file.
 *
 * @module
 * @since 0.2.0
 */
import * as Effect from "effect/Effect"
import type * as FileSystem from "effect/FileSystem"
import * as Path from "effect/Path"
import type { JournalError } from "./JournalError.ts"
import * as NewFolder from "./NewFolder.ts"
import { freeBytes, startThreads } from "./NodePlatform.ts"
import * as Writer from "./Writer.ts"
import { bootId, userId } from "./lock/Holder.ts"
import * as Lock from "./lock/Lock.ts"

export { JournalError } from "./JournalError.ts"
export { writeTime } from "./Writer.ts"
export { compactions } from "./compaction/Compactor.ts"

/**
 * The durability levels:
 *
 * - `disk`: the node acknowledges a write after its fsync, so the write survives a power cut.
 * - `process`: the node acknowledges a write once the operating system has it. The write survives a killed process, but
 *   a power cut can lose the last seconds.
 *
 * @category constants
 * @since 0.2.0
 */
export const durabilities = ["disk", "process"] as const

/**
 * One of {@link durabilities}.
 *
 * @category models
 * @since 0.2.0
 */
export type Durability = (typeof durabilities)[number]

/**
 * The location and the durability of a node's journal.
 *
 * @category models
 * @since 0.2.0
 */
export interface Options {
  /**
   * The data folder. Each node keeps its journal in a subfolder that is named after the node. A node refuses to create
   * its journal if this is itself such a subfolder.
   */
  readonly folder: string
  /** What an acknowledged write survives; see {@link durabilities}. Default: `disk`. */
  readonly durability?: Durability | undefined
  /**
   * The name of the node's cluster. A node's folder belongs to the first cluster that opens it, and a node of another
   * cluster refuses to start with that folder. Default: none; the node then opens the folder of any cluster.
   *
   * @since 0.3.0
   */
  readonly cluster?: string | undefined
  /**
   * Set this if the node's name is a default, such as the host name, which may change between starts. Under a new name,
   * the node would start with an empty journal. So it refuses to start if it has no subfolder yet, and `folder` has the
   * journal of another node that is not running. Default: false.
   *
   * @since 0.3.0
   */
  readonly hasDefaultName?: boolean | undefined
}

const nodePlatform: Omit<Writer.Platform, "dirname"> = {
  lock: Lock.hold,
  bootId,
  userId,
  freeBytes,
  startThreads,
  tickMs: 1000
}

/**
 * Gives a node a journal in `folder`. If the journal cannot be written, the node stops with a {@link JournalError},
 * because it has already changed its state in memory and cannot undo that.
 *
 * Once the journal is open, its I/O runs on worker threads of its own, and bypasses the service `FileSystem`. But if
 * the files of that service have no descriptor (`fd`), as in a file system in memory, all I/O goes through the service.
 * On Deno and Bun, all I/O also goes through the service.
 *
 * @example
 * ```ts
 * import { FileJournal, Gossip, Node, StdioRuntime } from "maelstrom-gossip"
 *
 * Node.run(Gossip.Gossip.layer).pipe(FileJournal.keepIn({ folder: "data" }), StdioRuntime.runMain)
 * ```
 *
 * @category running
 * @since 0.2.0
 */
export const keepIn =
  ({ cluster, durability = "disk", folder, hasDefaultName }: Options) =>
  <A, E, R>(node: Effect.Effect<A, E, R>): Effect.Effect<A, E | JournalError, R | FileSystem.FileSystem | Path.Path> =>
    Effect.flatMap(Path.Path, (path) => {
      // Absolute, because the program may change its working directory later.
      const absolute = path.isAbsolute(folder) ? folder : `${path.resolve()}/${folder}`
      const syncsEachCommit = durability === "disk"
      const platform = { ...nodePlatform, dirname: path.dirname }
      const checkName = Effect.fnUntraced(function* (name: string) {
        yield* NewFolder.checkParent(absolute, name, path)
        if (hasDefaultName) yield* NewFolder.checkDefaultName(absolute, name)
        yield* NewFolder.warnOfStandalone(absolute, name, cluster)
      })
      const withJournal = Writer.keepIn({ folder: absolute, checkName, cluster, syncsEachCommit, platform })
      return Effect.andThen(NewFolder.checkPath(folder), withJournal(node))
    })
