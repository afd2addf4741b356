/**
 * The progress of a pull: what its pages (the peer's responses, see Pages.ts) have brought so far. Immutable.
 *
 * Removals are held back until the last page has come, and are discarded if it never comes. So wherever a transfer
 * breaks off, the replica never removes an item without having the item that replaced it.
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
  /** The buckets that remain to be fetched. The buckets of the outstanding request come first. */
  readonly buckets: ReadonlyArray<HashTrie.Bucket>
  readonly pages: number
  /** The digest of the peer's state from which the latest page was served. */
  readonly snapshot: Digest | undefined
  /** Whether the pages do not all come from one state of the peer, for example because the peer lost its snapshot. */
  readonly isTorn: boolean
  readonly removals: Chunk.Chunk<Value>
  /**
   * This node's replica at the start of the transfer. If the transfer had to skip items, its removals are applied only
   * to the items of this baseline. An item that arrived later is spared, because its replacement may be one of the
   * skipped items. The baseline keeps replaced items in memory until the transfer ends.
   */
  readonly baseline: Replica
  /**
   * The labels of the items that the transfer had to skip, for their size or for lack of memory. The removals must
   * spare this node's older items with these labels.
   */
  readonly missing: Chunk.Chunk<string>
  /**
   * The labels of the items that the peer left out because they are too large for a message. Undefined if it left out
   * none.
   */
  readonly omitted: ReadonlyArray<string> | undefined
  /** Whether this node has dropped items for lack of memory. */
  readonly hasDropped: boolean
}

/** A step merges this many removals. */
const removalsPerStep = 1000

/** Begins a transfer of all items that the replica `baseline` lacks. */
export const begin = (baseline: Replica): Transfer => ({
  buckets: [HashTrie.root],
  pages: 0,
  snapshot: undefined,
  isTorn: false,
  removals: Chunk.empty(),
  baseline,
  missing: Chunk.empty(),
  omitted: undefined,
  hasDropped: false
})

/** Whether an item of a page is a removal, and so must be held back. */
export const isRemoval = ({ baseline }: Transfer, item: Value): boolean => baseline.removals?.isRemoval(item) === true

/** Records a page, and holds back its removals. The caller has already merged the page's other items. */
export const addPage = (transfer: Transfer, page: Page, { dropped, replica }: Merged): Transfer => {
  const { covered, digest, messages, omitted = 0, omitted_labels = [], splits } = page
  const labels = [...omitted_labels, ...dropped.map((item) => replica.labelOf(item))]
  const missing = labels.filter((label) => transfer.baseline.removals?.holds(label) === true)
  const removals = messages.filter((item) => isRemoval(transfer, item))
  return {
    buckets: [...splits.flatMap((split) => Pages.differing(replica, split)), ...transfer.buckets.slice(covered || 1)],
    pages: transfer.pages + 1,
    snapshot: digest,
    isTorn: transfer.isTorn || page.torn === true,
    removals: Chunk.appendAll(transfer.removals, Chunk.fromIterable(removals)),
    baseline: transfer.baseline,
    missing: Chunk.appendAll(transfer.missing, Chunk.fromIterable(missing)),
    omitted: omitted === 0 ? transfer.omitted : (transfer.omitted ?? []).concat(omitted_labels),
    hasDropped: transfer.hasDropped || dropped.length > 0
  }
}

/**
 * Takes the next batch of removals, once all pages have come. If the transfer had to skip items, the batch is narrowed
 * to what is safe to merge without them.
 */
export const takeRemovals = (transfer: Transfer): readonly [batch: ReadonlyArray<Value>, rest: Transfer] => {
  const { baseline, hasDropped, missing, omitted, removals } = transfer
  const batch = Chunk.toReadonlyArray(Chunk.take(removals, removalsPerStep))
  const safe = hasDropped || omitted !== undefined ? (baseline.removals?.sparing(batch, new Set(missing)) ?? []) : batch
  return [safe, { ...transfer, removals: Chunk.drop(removals, removalsPerStep) }]
}
