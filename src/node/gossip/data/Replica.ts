/**
 * What gossip replicates: a CRDT whose state is made of items. An item is a JSON value that can be merged on its own,
 * whichever other items have arrived. So items may be lost, duplicated and reordered.
 *
 * Forwarding, meetings and repair know a replica by this interface alone. They do not know what its items mean,
 * nor whether one item makes another obsolete.
 */
import type { Value } from "../../protocol/Value.ts"
import type { Digest } from "./Digest.ts"
import type { Bucket } from "./HashTrie.ts"
import type { Cells } from "./Iblt.ts"
import type { Packed } from "./Packed.ts"

/** An item that a replica has merged. Its `count` and `sum` are what the item has added to the replica's digest. */
export interface Item extends Digest {
  /** Identifies the item at every node. */
  readonly hash: number
  /**
   * The item's stored form. This may be a getter that prints the text on demand, and so keeps alive a parsed value that
   * takes much more memory. See {@link toRetained}.
   */
  readonly packed: Packed
  /** The parsed value, if the item still has it. Sending the item then needs no second copy. */
  readonly value?: Value
}

/** A copy of the item without its parsed value, so that keeping it for a long time takes little memory. */
export const toRetained = ({ count, hash, packed, sum }: Item): Item => ({ hash, packed, count, sum })

/** The result of a merge. */
export interface Merged<Next extends Replica = Replica> {
  /** The replica after the merge. It is the same object if no item was new. */
  readonly replica: Next
  /** The items that have changed the replica, in the order given. */
  readonly fresh: ReadonlyArray<Item>
  /** The items that the replica already had. */
  readonly known: ReadonlyArray<Item>
  /** The items that were left out for lack of memory. */
  readonly dropped: ReadonlyArray<Value>
}

/**
 * The further operations of a replica in which items make other items obsolete, such as the map.
 *
 * A *removal* is an item that says that other items are obsolete, but not what has replaced them. Merged on its own, it
 * could make a key vanish that was only overwritten. So it is safe to merge a removal only together with everything
 * else that its sender had.
 */
export interface Removals {
  readonly isRemoval: (item: Value) => boolean
  /** Whether the replica has any item with this label (see `labelOf`). */
  readonly holds: (label: string) => boolean
  /**
   * Narrows `removals` to this replica's items whose labels are not in `labels`. The result is safe to merge even
   * though the replacements for those labels are missing.
   */
  readonly sparing: (removals: ReadonlyArray<Value>, labels: ReadonlySet<string>) => ReadonlyArray<Value>
  /**
   * Returns an earlier state of the replica, with its items as they would be sent now. In the map, for example, their
   * remaining times to live are shorter by now.
   */
  readonly rewindTo: (earlier: Replica) => Replica
}

/** One node's copy of a CRDT. Immutable. */
export interface Replica {
  /** How many elements the replica has, as users count them: the values of a set, or the keys of a map. */
  readonly size: number
  /** How many bytes of the heap the replica takes. */
  readonly heapBytes: number
  /** How many of `heapBytes` are taken by conflicts: items that a concurrent item hides from reads. Default: 0. */
  readonly conflictBytes?: number
  /** The union of the digests of all items ever merged. It only grows, and does not depend on the order of merging. */
  readonly digest: Digest
  /** Whether readers may see items that a client has removed, because the replica has yet to apply the removal. */
  readonly showsRemovedItems?: boolean
  /**
   * How many of its items have expired or are about to, up to `limit`. A peer that has already removed such an item has
   * a count in its digest that is higher by one. Default: 0.
   */
  countExpiring?(limit: number): number
  /** Undefined if the replica only grows. */
  readonly removals?: Removals
  /**
   * An item's *label*: the name by which users would know it, such as its key in the map. Items that replace each other
   * have the same label.
   */
  labelOf(item: Value): string
  /** Merges items, except those that would take the replica beyond `maxHeapBytes`. */
  merge(values: ReadonlyArray<Value>, maxHeapBytes: number): Merged
  /**
   * The digest of the items in a bucket. Unlike `digest`, it covers only the items of the present state. It is computed
   * without visiting each item of a large bucket.
   */
  digestOf(bucket: Bucket): Digest
  /** The hashes of the items in a bucket. */
  hashesIn(bucket: Bucket): ReadonlyArray<number>
  /** The items with these hashes, in the order in which a peer should merge them. */
  select(hashes: ReadonlyArray<number>): ReadonlyArray<Packed>
  /**
   * An IBLT of all hashes. Only a replica that never removes an item offers this. Other replicas repair by pull alone.
   */
  iblt?(cellCount: number): Cells
  /**
   * Adds the first `count` items to the IBLT ahead of time, so that a later call of `iblt` is quick. It changes no
   * result.
   */
  prepareIblt?(count: number): void
}
