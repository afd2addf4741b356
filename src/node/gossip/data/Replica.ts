/**
 * What gossip replicates: a CRDT whose state is made of items. An item is a JSON value that is true by itself, so items may be lost,
 * duplicated and reordered.
 *
 * Forwarding, publishing, meetings and repair know a replica by this interface alone. They do not know what its items mean, nor
 * whether one makes another obsolete.
 */
import type { Value } from "../../protocol/Value.ts"
import type { Digest } from "./Digest.ts"
import type { Bucket } from "./HashTrie.ts"
import type { Cells } from "./Iblt.ts"
import type { Packed } from "./Packed.ts"

/** An item that a replica has merged. As a digest, it is what the item has added to the replica's. */
export interface Item extends Digest {
  /** Identifies the item at every node. */
  readonly hash: number
  /** It may be printed only when it is read, from a parsed value that takes much more memory. */
  readonly packed: Packed
  /** That parsed value, if the item still has it. To send it then takes no second copy. */
  readonly value?: Value
}

/** The item in a form that may be kept for long: with its text, and nothing else. */
export const toRetained = ({ count, hash, packed, sum }: Item): Item => ({ hash, packed, count, sum })

/** The result of a merge. */
export interface Merged<Next extends Replica = Replica> {
  /** The replica itself if no item was new. */
  readonly replica: Next
  /** The items that have changed the replica, in the order given. */
  readonly fresh: ReadonlyArray<Item>
  /** The items that it had already. */
  readonly known: ReadonlyArray<Item>
  /** The items that were left out for lack of memory. */
  readonly dropped: ReadonlyArray<Value>
}

/**
 * For a replica in which items make others obsolete. A *removal* says that items are obsolete, but not what has replaced them. So it is only
 * safe to merge together with everything that its sender had.
 */
export interface Removals {
  readonly isRemoval: (item: Value) => boolean
  /** Whether the replica has anything under a label. */
  readonly holds: (label: string) => boolean
  /** The share of some removals that is safe although items with these labels are missing. */
  readonly sparing: (removals: ReadonlyArray<Value>, labels: ReadonlySet<string>) => ReadonlyArray<Value>
  /** An earlier version of the replica, with its items as they would be sent now. */
  readonly rewindTo: (earlier: Replica) => Replica
}

/** One node's copy of a CRDT. Immutable. */
export interface Replica {
  /** How many elements it has, as users count them. */
  readonly size: number
  /** How much of the heap it takes. */
  readonly heapBytes: number
  /** How much of that is taken by items that lose against concurrent ones. Default: 0. */
  readonly conflictBytes?: number
  /** The union of the digests of all items merged. It only grows, and does not depend on their order. */
  readonly digest: Digest
  /** Whether it has merged removals that it has not applied yet, so that its items are not up to date. */
  readonly hasPendingRemovals?: boolean
  /** Undefined if the replica only grows. */
  readonly removals?: Removals
  /** What an item is about, as users would name it. Items that replace each other have one label. */
  labelOf(item: Value): string
  /** Merges items, except those that would take it beyond `maxHeapBytes`. */
  merge(values: ReadonlyArray<Value>, maxHeapBytes: number): Merged
  /** The digest of the items in a bucket, of those that make up the present state. It does not visit each item of a large bucket. */
  digestOf(bucket: Bucket): Digest
  /** The hashes of the items in a bucket. */
  hashesIn(bucket: Bucket): ReadonlyArray<number>
  /** The items with these hashes, in the order in which a peer should merge them. */
  select(hashes: ReadonlyArray<number>): ReadonlyArray<Packed>
  /** An IBLT of all hashes. Only a replica that never drops an item has one; the others repair by pull alone. */
  iblt?(cellCount: number): Cells
  /** Does the work of `iblt` for the first `count` items ahead of time. It changes no result. */
  prepareIblt?(count: number): void
}
