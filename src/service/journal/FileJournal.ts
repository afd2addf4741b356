/**
 * A write-ahead log in a file: whatever a node has acknowledged or sent survives a crash of its process.
 *
 * Records are written by group commit: one write and one fsync for all pending records. So the busier a node is, the less each value costs.
 * docs/JOURNAL.md describes the file.
 *
 * @module
 * @since 0.2.0
 */
import * as Effect from "effect/Effect"
import type * as FileSystem from "effect/FileSystem"
import * as Path from "effect/Path"
import type { JournalError } from "./JournalError.ts"
import { fastPath, freeBytes } from "./NodeSyscalls.ts"
import * as Writer from "./Writer.ts"
import { bootId, userId } from "./lock/Holder.ts"
import * as Lock from "./lock/Lock.ts"

export { JournalError } from "./JournalError.ts"
export { writeTime } from "./Writer.ts"
export { compactions } from "./compaction/Compactor.ts"

/**
 * The durability levels. An acknowledged value survives a power cut with `disk` (fsync), and a killed process with `process`.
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
  /** The parent folder. Each node has a subfolder with its name. */
  readonly folder: string
  /** Default: `disk`. */
  readonly durability?: Durability
  /**
   * The name of the node's cluster. A folder belongs to the first cluster that opens it, and is refused to every other. Default: none,
   * and any folder is opened.
   *
   * @since 0.3.0
   */
  readonly cluster?: string | undefined
  /**
   * Whether nobody chose the node's name, so that it may differ from the last start's. Creating a journal beside another one then logs a
   * warning. Default: false.
   *
   * @since 0.3.0
   */
  readonly hasDefaultName?: boolean | undefined
}

const platform: Writer.Platform = { lock: Lock.hold, bootId, userId, fastPath, freeBytes, tickMs: 1000 }

/**
 * Gives a node a journal in this folder. If that cannot be written, the node stops with a {@link JournalError}, because
 * it cannot roll back its state.
 *
 * @example
 * ```ts
 * import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
 * import * as NodeServices from "@effect/platform-node/NodeServices"
 * import * as Effect from "effect/Effect"
 * import { FileJournal, Gossip, Node, StdioTransport } from "maelstrom-gossip"
 *
 * Node.run(Gossip.Gossip.layer).pipe(
 *   FileJournal.keepIn({ folder: "data" }),
 *   Effect.provide(StdioTransport.layer),
 *   Effect.provide(NodeServices.layer),
 *   NodeRuntime.runMain
 * )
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
      return Writer.keepIn({ folder: absolute, cluster, hasDefaultName, syncsEachCommit, platform })(node)
    })
