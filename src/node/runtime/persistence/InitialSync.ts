/**
 * The one stored fact on which readiness depends: whether the node has ever had its cluster's data.
 *
 * Until it has, each of its records carries a flag, and any record without the flag says that the initial sync is done.
 * So a journal that a version before 0.7.0 has written to counts as synced, also after a rollback. Those versions
 * ignore both the flag and the records of this module's set.
 */
import * as Arr from "effect/Array"
import * as Predicate from "effect/Predicate"
import type { NodeId } from "../../protocol/Message.ts"
import { anew, type Entry, type JournalRecord } from "./Journal.ts"

/**
 * How far a node or a part is with its initial sync, in which it first gets its cluster's data.
 *
 * @category models
 * @since 0.7.0
 */
export interface InitialSync {
  readonly isDone: boolean
  /** The nodes of which it has heard that they have data, and from which it has not pulled all of that. */
  readonly sources: ReadonlyArray<NodeId>
}

/** A node that has heard of no data. */
export const begun: InitialSync = { isDone: false, sources: [] }

/** A node that has had the data. */
export const done: InitialSync = { isDone: true, sources: [] }

/** The initial sync of a node with two parts. */
export const combine = (first: InitialSync | undefined, second: InitialSync): InitialSync =>
  first?.isDone === false ? { isDone: false, sources: Arr.union(first.sources, second.sources) } : second

/** The name of the set whose records have the sources, or mark the end. */
export const set = "initial-sync"

/** A record as a node writes it that has got this far. */
export const flag = <A extends JournalRecord>(record: A, { isDone }: InitialSync = done): A =>
  isDone ? record : { ...record, in_initial_sync: true }

/** The record of a change, if there is one. An empty journal needs none to say that the initial sync has begun. */
export const recordsOf = (before: InitialSync, after: InitialSync, at: number): ReadonlyArray<Entry> =>
  before.isDone === after.isDone && before.sources.join() === after.sources.join()
    ? []
    : [flag({ set, kind: "sources", at, sources: after.sources }, after)]

/** Replays a record of any set. */
export const restore = (before: InitialSync, { in_initial_sync, kind, set: name, sources }: Entry): InitialSync => {
  if (before.isDone || kind === anew) return before
  if (in_initial_sync !== true) return done
  return name === set && Array.isArray(sources)
    ? { isDone: false, sources: sources.filter(Predicate.isString) }
    : before
}
