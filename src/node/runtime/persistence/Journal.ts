/**
 * A node's write-ahead log, if it has a disk: records of what its components have learned.
 *
 * After each step the node appends the step's records, and waits until they are synced before it sends anything. So whatever a node has
 * sent survives a crash. By default there is no disk, and nothing waits.
 *
 * @module
 * @since 0.2.0
 */
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import type * as Schema from "effect/Schema"
import type { NodeId } from "../../protocol/Message.ts"

/**
 * A record as its component sees it: any JSON object with a kind and a time.
 *
 * @category models
 * @since 0.4.0
 */
export interface JournalRecord {
  /** The kind of record. {@link anew} (reset) is reserved. */
  readonly kind: string
  /** When it was learned, in ms since the epoch. A node that starts again begins at this time or later. */
  readonly at: number
  readonly [field: string]: Schema.Json
}

/**
 * The former name of {@link JournalRecord}.
 *
 * @deprecated Use `JournalRecord`.
 * @category models
 * @since 0.2.0
 */
export type Fact = JournalRecord

/**
 * A record in a journal. No record refers to the position of another.
 *
 * @category models
 * @since 0.2.0
 */
export interface Entry extends JournalRecord {
  /** The name of the component that it belongs to. */
  readonly set: string
}

/**
 * The kind of record that resets a component: replay discards its earlier records. A snapshot begins with it.
 *
 * @category constants
 * @since 0.2.0
 */
export const anew = "anew"

/**
 * A component whose records compaction may replace by a snapshot. Both functions describe the state after all records
 * appended so far.
 *
 * @category models
 * @since 0.3.0
 */
export interface SnapshotSource {
  /** The name of the component. */
  readonly set: string
  /** About how many bytes the snapshot would take. */
  readonly liveBytes: () => number
  /** Records that restore the state at the time of this call, however late they are iterated. */
  readonly snapshot: () => Iterable<JournalRecord>
}

/**
 * A journal writer: replay, append and fsync.
 *
 * @category models
 * @since 0.2.0
 */
export interface Keeper {
  /** Opens the journal of the node of this name, and replays its records, oldest first. */
  readonly open: <A>(node: NodeId, start: A, restore: (before: A, entry: Entry) => A) => Effect.Effect<A>
  /** Appends records: they are queued for the next group commit. */
  readonly note: (entries: ReadonlyArray<Entry>) => void
  /**
   * Waits for the fsync of all records appended so far. If that cannot succeed, it blocks until it is interrupted, and
   * is interruptible even in an uninterruptible region.
   */
  readonly synced: Effect.Effect<void>
  /**
   * Called once after the replay, with the components that have snapshots. Their functions must not be called from within `note`.
   * Default: the journal is never compacted.
   *
   * @since 0.3.0
   */
  readonly enableCompaction?: (sources: ReadonlyArray<SnapshotSource>) => void
}

/**
 * No disk: nothing is persisted, and nothing waits.
 *
 * @category constants
 * @since 0.2.0
 */
export const none: Keeper = { open: (_, start) => Effect.succeed(start), note: constVoid, synced: Effect.void }

/**
 * The journal of a node.
 *
 * @category references
 * @since 0.2.0
 */
export const Journal = Context.Reference<Keeper>("maelstrom-gossip/node/Journal", { defaultValue: () => none })
