/**
 * Stores in the journal that the node has had a peer. A node that restarts alone then knows that it is meant to have
 * peers, and that its disk may have the only copy of a write.
 *
 * The record has a `set` of its own, because earlier versions keep an unknown `set`, but refuse an unknown `kind`.
 */
import type { Entry } from "./Journal.ts"

/** The `set` of the record. */
export const set = "$peers"

const kind = "seen"

/** The record, written at this time. */
export const recordAt = (at: number): Entry => ({ set, kind, at })

/** Whether a replayed record is this one. */
export const isRecord = (entry: Entry): boolean => entry.set === set && entry.kind === kind
