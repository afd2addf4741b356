/**
 * Stores in the journal whether the node has finished its initial sync, in which it first copies its cluster's data.
 * This is the only stored fact on which readiness depends.
 *
 * Until the sync is done, the node marks each record that it writes with the flag `in_initial_sync`. A record without
 * the flag means that the sync is done. Versions before 0.7.0 never write the flag, so a journal that such a version
 * has written to counts as synced, also after a rollback. Those versions ignore both the flag and this module's own
 * records, which have the `set` "initial-sync".
 */
import * as Arr from "effect/Array"
import * as Predicate from "effect/Predicate"
import type { NodeId } from "../../protocol/Message.ts"
import { anew, type Entry, type JournalRecord } from "./Journal.ts"

/**
 * The progress of a node or a part in its initial sync, in which it first copies its cluster's data.
 *
 * @category models
 * @since 0.7.0
 */
export interface InitialSync {
  readonly isDone: boolean
  /** The nodes that are known to have data, and whose data has not been pulled completely yet. */
  readonly sources: ReadonlyArray<NodeId>
}

/** The initial sync is not done, and the node knows of no peer with data. */
export const begun: InitialSync = { isDone: false, sources: [] }

/** The initial sync is done. */
export const done: InitialSync = { isDone: true, sources: [] }

/** Combines the progress of two parts. The node's initial sync is done only when both parts have finished theirs. */
export const combine = (first: InitialSync | undefined, second: InitialSync): InitialSync =>
  first?.isDone === false ? { isDone: false, sources: Arr.union(first.sources, second.sources) } : second

/** The `set` of this module's own records. Each of them lists the sources, or marks the end of the initial sync. */
export const set = "initial-sync"

/** Adds the flag `in_initial_sync` to a record, unless the initial sync is done. */
export const flag = <A extends JournalRecord>(record: A, { isDone }: InitialSync = done): A =>
  isDone ? record : { ...record, in_initial_sync: true }

/**
 * The record that stores a change of the progress; none if nothing has changed. {@link begun} needs no record at first,
 * because an empty journal already means that.
 */
export const recordsOf = (before: InitialSync, after: InitialSync, at: number): ReadonlyArray<Entry> =>
  before.isDone === after.isDone && before.sources.join() === after.sources.join()
    ? []
    : [flag({ set, kind: "sources", at, sources: after.sources }, after)]

/** Updates the progress from one replayed record, which may belong to any component. */
export const restore = (before: InitialSync, { in_initial_sync, kind, set: name, sources }: Entry): InitialSync => {
  if (before.isDone || kind === anew) return before
  if (in_initial_sync !== true) return done
  return name === set && Array.isArray(sources)
    ? { isDone: false, sources: sources.filter(Predicate.isString) }
    : before
}
