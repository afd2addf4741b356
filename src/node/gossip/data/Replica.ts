/**
 * What gossip replicates: a CRDT whose state is made of facts. A fact is a JSON value that is true by itself, so facts may be lost,
 * duplicated and reordered.
 *
 * Forwarding, publishing, meetings and repair know a replica by this interface alone. They do not know what its facts mean, nor
 * whether one makes another obsolete.
 */
import type { Value } from "../../protocol/Value.ts"
import type { Digest } from "./Digest.ts"
import type { Bucket } from "./HashTrie.ts"
import type { Cells } from "./Iblt.ts"
import { type Packed, unpack } from "./Packed.ts"

/** A fact that a replica has merged. As a digest, it is what the fact has added to the replica's. */
export interface Fact extends Digest {
  /** Identifies the fact at every node. */
  readonly hash: number
  readonly packed: Packed
}

/** Facts as messages carry them. */
export const valuesOf = (facts: ReadonlyArray<Fact>): ReadonlyArray<Value> => facts.map(({ packed }) => unpack(packed))

/** The result of a merge. */
export interface Merged<Next extends Replica = Replica> {
  /** The replica itself if no fact was new. */
  readonly replica: Next
  /** The facts that have changed the replica, in the order given. */
  readonly fresh: ReadonlyArray<Fact>
  /** The facts that it had already. */
  readonly known: ReadonlyArray<Fact>
  /** How many facts were left out for lack of memory. */
  readonly dropped: number
}

/** One node's copy of a CRDT. Immutable. */
export interface Replica {
  /** How many elements it has, as users count them. */
  readonly size: number
  /** How much of the heap it takes. */
  readonly heapBytes: number
  /** The union of the digests of all facts merged. It only grows, and does not depend on their order. */
  readonly digest: Digest
  /** Whether it has merged removals that it has not applied yet, so that its facts are not up to date. */
  readonly hasBacklog?: boolean
  /** Merges facts, except those that would take it beyond `maxHeapBytes`. */
  merge(values: ReadonlyArray<Value>, maxHeapBytes: number): Merged
  /** The digest of the facts in a bucket, of those that make up the present state. O(log n). */
  digestOf(bucket: Bucket): Digest
  /** The hashes of the facts in a bucket. */
  hashesIn(bucket: Bucket): ReadonlyArray<number>
  /** The facts with these hashes, in the order in which a peer should merge them. */
  select(hashes: ReadonlyArray<number>): ReadonlyArray<Packed>
  /** An IBLT of all hashes. Only a replica that never drops a fact has one; the others repair by pull alone. */
  iblt?(cellCount: number): Cells
}
