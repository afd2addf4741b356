/**
 * A node's write-ahead log, if it has a disk: records of what its components have learned.
 *
 * After each node step, the node appends its records, and waits until they are synced before it sends anything. So a
 * crash cannot lose persistent state that the node has already revealed in a message. By default there is no disk, and
 * nothing waits.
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
 * A record as its component sees it: any JSON object with a kind and a time. The journal reserves the field names `set`
 * and `in_initial_sync`.
 *
 * @category models
 * @since 0.4.0
 */
export interface JournalRecord {
  /** The kind of record. {@link anew} (reset) is reserved. */
  readonly kind: string
  /**
   * When the component learned what the record says, in ms since the epoch. After a restart, the node's time
   * (`Env.now`) begins at this time or later. So take it from `env.now`, which a component can keep in its state. With
   * `Date.now()`, a simulated restart would move the node's clock ahead by decades.
   */
  readonly at: number
  readonly [field: string]: Schema.Json
}

/**
 * A record as the journal stores it, with the name of its component. No record refers to the position of another
 * record.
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
  /** Returns records that restore the state as it is at the time of this call, even if they are iterated much later. */
  readonly snapshot: () => Iterable<JournalRecord>
}

/**
 * Tells a node when its disk stalls, which means that one operation has held up `synced` for seconds.
 *
 * @category models
 * @since 0.8.1
 */
export interface Stalls {
  /** Waits until the disk is stalled. During a stall, it completes at once. */
  readonly awaitStalled: Effect.Effect<void>
  /** Waits until the disk is not stalled. */
  readonly awaitResponsive: Effect.Effect<void>
}

/**
 * A journal writer: replay, append and fsync.
 *
 * @category models
 * @since 0.2.0
 */
export interface Keeper {
  /**
   * Opens the journal that belongs to the given node name, and replays its records, oldest first. It may run in a fiber
   * that ends before the node's last step. So fork a background fiber into a scope, and not with `forkChild`.
   */
  readonly open: <A>(node: NodeId, start: A, restore: (before: A, entry: Entry) => A) => Effect.Effect<A>
  /** Appends records: they are queued for the next group commit. */
  readonly note: (entries: ReadonlyArray<Entry>) => void
  /**
   * Waits for the fsync of all records appended so far. If the fsync cannot succeed, this Effect blocks until it is
   * interrupted. It can then be interrupted even in an uninterruptible region.
   */
  readonly synced: Effect.Effect<void>
  /**
   * Called once after the replay, with the components that can make snapshots. The journal must not call their
   * `liveBytes` or `snapshot` from within `note`. Default: the journal is never compacted.
   *
   * @since 0.3.0
   */
  readonly enableCompaction?: (sources: ReadonlyArray<SnapshotSource>) => void
  /**
   * Reports stalls of the disk. During a stall, the node is not ready and sends no heartbeats. Default: no stalls.
   *
   * @since 0.8.1
   */
  readonly stalls?: Stalls | undefined
  /**
   * Completes when no fsync can succeed any more. Default: unknown, so a shutdown limits its wait for `synced`.
   *
   * @since 0.12.0
   */
  readonly awaitFailed?: Effect.Effect<unknown>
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
