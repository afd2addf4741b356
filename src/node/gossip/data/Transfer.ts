/**
 * What the pages of a pull have brought so far (see Pages). Immutable.
 *
 * Removals are held back until the last page has come, and are discarded if it does not. So a replica never has a removal without what has
 * replaced the removed item, wherever a transfer breaks.
 */
import * as Chunk from "effect/Chunk"
import type { Value } from "../../protocol/Value.ts"
import type { Page } from "../Messages.ts"
import type { Digest } from "./Digest.ts"
import * as HashTrie from "./HashTrie.ts"
import * as Pages from "./Pages.ts"
import type { Merged, Replica } from "./Replica.ts"

/** A transfer in progress. */
export interface Transfer {
  /** The buckets that are left, those of the outstanding request first. */
  readonly buckets: ReadonlyArray<HashTrie.Bucket>
  readonly pages: number
  /** The digest of the peer's state that the pages come from, and whether the peer has lost that state on the way. */
  readonly snapshot: Digest | undefined
  readonly isTorn: boolean
  readonly removals: Chunk.Chunk<Value>
  /**
   * This node's replica at the start. If the transfer lacks items, its removals apply only to what this has: an item that has come since
   * may be the predecessor of one that is lacking. It keeps replaced items in memory until the transfer ends.
   */
  readonly baseline: Replica
  /** The labels of items that this node has to do without, and whose predecessors the removals must spare. */
  readonly missing: Chunk.Chunk<string>
  /** The labels of the items that no message can carry, as far as the peer names them; undefined if there are none. */
  readonly omitted: ReadonlyArray<string> | undefined
  /** Whether this node has dropped items for lack of memory. */
  readonly hasDropped: boolean
  /** Whether the peer was current at every page, and whether its initial sync was done. */
  readonly isPeerCurrent: boolean
  readonly isPeerSynced: boolean
}

/** A step merges this many removals. */
const removalsPerStep = 1000

/** A transfer of all that a replica lacks. */
export const begin = (baseline: Replica): Transfer => ({
  buckets: [HashTrie.root],
  pages: 0,
  snapshot: undefined,
  isTorn: false,
  removals: Chunk.empty(),
  baseline,
  missing: Chunk.empty(),
  omitted: undefined,
  hasDropped: false,
  isPeerCurrent: true,
  isPeerSynced: true
})

/** Whether an item of a page is held back. */
export const isRemoval = ({ baseline }: Transfer, item: Value): boolean => baseline.removals?.isRemoval(item) === true

/** Records a page whose other items have been merged. */
export const addPage = (transfer: Transfer, page: Page, { dropped, replica }: Merged, isSynced: boolean): Transfer => {
  const { covered, digest, messages, omitted = 0, omitted_labels = [], splits } = page
  const labels = [...omitted_labels, ...dropped.map((item) => replica.labelOf(item))]
  const missing = labels.filter((label) => transfer.baseline.removals?.holds(label) === true)
  const removals = messages.filter((item) => isRemoval(transfer, item))
  return {
    buckets: [...splits.flatMap((split) => Pages.differing(replica, split)), ...transfer.buckets.slice(covered || 1)],
    pages: transfer.pages + 1,
    snapshot: digest,
    // A peer that ends its initial sync meanwhile has more than its earlier pages show.
    isTorn: transfer.isTorn || page.torn === true || (isSynced && !transfer.isPeerSynced),
    removals: Chunk.appendAll(transfer.removals, Chunk.fromIterable(removals)),
    baseline: transfer.baseline,
    missing: Chunk.appendAll(transfer.missing, Chunk.fromIterable(missing)),
    omitted: omitted === 0 ? transfer.omitted : (transfer.omitted ?? []).concat(omitted_labels),
    hasDropped: transfer.hasDropped || dropped.length > 0,
    isPeerCurrent: transfer.isPeerCurrent && page.current,
    isPeerSynced: transfer.isPeerSynced && isSynced
  }
}

/** All pages have come. Takes a batch of the removals, as far as they are safe to merge. */
export const takeRemovals = (transfer: Transfer): readonly [batch: ReadonlyArray<Value>, rest: Transfer] => {
  const { baseline, hasDropped, missing, omitted, removals } = transfer
  const batch = Chunk.toReadonlyArray(Chunk.take(removals, removalsPerStep))
  const safe = hasDropped || omitted !== undefined ? (baseline.removals?.sparing(batch, new Set(missing)) ?? []) : batch
  return [safe, { ...transfer, removals: Chunk.drop(removals, removalsPerStep) }]
}
