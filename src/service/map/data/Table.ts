/**
 * One node's replica of the map: an observed-remove map without tombstones (Bieniusa et al.: An Optimized Conflict-free
 * Replicated Set, 2012).
 *
 * A table is immutable. Every change forks its trees, which copy only the nodes that it touches. No change does more
 * than a bounded amount of work: what is left of a large removal is pending.
 */
import * as Iterable from "effect/Iterable"
import * as Predicate from "effect/Predicate"
import * as Batches from "../../../node/gossip/data/Batches.ts"
import * as Digest from "../../../node/gossip/data/Digest.ts"
import * as HashTrie from "../../../node/gossip/data/HashTrie.ts"
import * as Packed from "../../../node/gossip/data/Packed.ts"
import type { Item, Merged, Removals, Replica } from "../../../node/gossip/data/Replica.ts"
import { printCompact } from "../../../node/protocol/JsonText.ts"
import type { Value } from "../../../node/protocol/Value.ts"
import { Builder } from "./Builder.ts"
import { Dots, hashOfDot, hashOfRange, isRange, type Segment } from "./Dots.ts"
import * as Deltas from "./Deltas.ts"
import { Draft, heapBytes, type Parts, type PendingCause, rangeBytes } from "./Draft.ts"
import { expiresSoon, Keys, textBytesOf, type Update } from "./Keys.ts"
import * as SortedMap from "./SortedMap.ts"
import { coalesce, compareDots, type DotRange, type Version } from "./Version.ts"

/** How many versions one step removes, hides or unmasks at most: some tens of ms. */
export const batchSize = 1000

const causeOf = ({ expired, put }: Deltas.Delta): Update["cause"] =>
  expired !== undefined ? "expiry" : put === undefined ? "removal" : undefined

const rangeIn = (item: Value): DotRange | undefined =>
  Deltas.isDelta(item) && item.range !== undefined ? Deltas.decodeRange(item.range) : undefined

/** The deltas that have changed a table, the latest merge first. */
interface History {
  readonly deltas: ReadonlyArray<Deltas.Delta>
  readonly earlier: History | undefined
}

const deltaOf = (segment: Segment, uptimeMs: number): Deltas.Delta =>
  isRange(segment) ? { range: Deltas.encodeRange(segment) } : Deltas.encodeVersion(segment, uptimeMs)

/** Sizes are estimated: to print each delta for its size would double the time of a compaction. */
const estimateTextBytes = (segment: Segment): number => (isRange(segment) ? rangeBytes.text : textBytesOf(segment))

/** A delta that was merged. It is serialized lazily, because most deltas come from a peer and are not forwarded. */
class MergedDelta implements Item {
  readonly hash: number
  readonly count: number
  readonly sum: number
  readonly value: Deltas.Delta
  #text: string | undefined

  constructor(delta: Deltas.Delta, hash: number, { count, sum }: Digest.Digest) {
    this.hash = hash
    this.count = count
    this.sum = sum
    this.value = delta
  }

  get packed(): string {
    return (this.#text ??= printCompact(this.value))
  }
}

/** An immutable replica of the map. */
export class Table implements Replica {
  readonly #parts: Parts
  /** The total running time of this node, across restarts. TTL timers use it, so the wall clock cannot affect them. */
  readonly uptimeMs: number
  /**
   * The deltas that were merged since the uptime last advanced. The uptime is constant during a step, so they include
   * all deltas that the step must write to the journal.
   */
  readonly #history: History | undefined

  constructor(parts: Parts, uptimeMs: number, history?: History) {
    this.#parts = parts
    this.uptimeMs = uptimeMs
    this.#history = history
  }

  /** For reading only. */
  get keys(): Keys {
    return this.#parts.keys
  }

  /** For reading only. */
  get dots(): Dots {
    return this.#parts.dots
  }

  /** How many keys have a visible value. */
  get size(): number {
    return this.keys.counts.shown
  }

  get heapBytes(): number {
    return heapBytes(this.#parts)
  }

  get conflictBytes(): number {
    return this.keys.counts.conflictBytes
  }

  /** About how many bytes all deltas have as JSON. */
  get textBytes(): number {
    return this.keys.counts.textBytes + rangeBytes.text * (this.dots.rangeCount + this.#parts.pendingRemovals.size)
  }

  get digest(): Digest.Digest {
    return this.dots.digest
  }

  /** Whether some removals are known but not applied yet. */
  get hasPendingRemovals(): boolean {
    return this.#parts.pendingRemovals.size > 0
  }

  /** Expiry does not count: the node's own TTL timers hide these versions, and a key may expire late. */
  get showsRemovedItems(): boolean {
    return this.#parts.pendingWriteCount > 0
  }

  countExpiring(limit: number): number {
    const expiring = Iterable.takeWhile(this.keys.countdowns.keys(), (one) => expiresSoon(one, this.uptimeMs))
    return Iterable.size(Iterable.take(expiring, limit))
  }

  get removals(): Removals {
    return {
      isRemoval: (item) => Predicate.hasProperty(item, "range"),
      holds: (key) => this.keys.slots.get(key) !== undefined,
      // Keep only the removals of versions that this table holds. The key of any other dot is unknown here, and might
      // be one of the `keys` to spare.
      sparing: (removals, keys) => {
        const versions = removals.flatMap((item) => {
          const range = rangeIn(item)
          return range === undefined ? [] : [...this.dots.versionsIn(range)].filter(({ key }) => !keys.has(key))
        })
        return coalesce(versions).map((range) => ({ range: Deltas.encodeRange(range) }))
      },
      rewindTo: (earlier) => asTable(earlier).at(this.uptimeMs)
    }
  }

  /** The key of a version. */
  labelOf(item: Value): string {
    return (Deltas.isDelta(item) && item.put?.[3]) || ""
  }

  /** The same table at a later uptime. */
  at(uptimeMs: number): Table {
    return uptimeMs <= this.uptimeMs ? this : new Table(this.#parts, uptimeMs)
  }

  #edit(change: (draft: Draft) => void, budget = batchSize): Table {
    const draft = new Draft(this.#parts, this.uptimeMs, budget)
    change(draft)
    return new Table(draft, this.uptimeMs, this.#history)
  }

  merge(values: ReadonlyArray<Value>, maxHeapBytes: number): Merged<Table> {
    const draft = new Draft(this.#parts, this.uptimeMs, batchSize)
    const fresh: Array<Item> = []
    const known: Array<Item> = []
    const dropped: Array<Value> = []
    const deltas: Array<Deltas.Delta> = []
    // Ignore malformed deltas, which no correct node sends.
    for (const value of values) {
      if (!Deltas.isDelta(value)) continue
      const version = Deltas.decodeVersion(value, this.uptimeMs)
      const ranges = Deltas.removedBy(value)
      const range = value.range && Deltas.decodeRange(value.range)
      if (!draft.hasRoomFor(version, range ? [range] : ranges, maxHeapBytes)) {
        dropped.push(value)
        continue
      }
      const digest = draft.dots.digest
      const pendingCount = draft.pendingRemovals.size
      if (range !== undefined) draft.takeRange(range)
      draft.write(ranges, version, causeOf(value))
      const added = Digest.without(draft.dots.digest, digest)
      const hash = version ? hashOfDot(version) : (range ? [range] : ranges).map(hashOfRange).reduce(Digest.plus, 0)
      const isFresh = added.count > 0 || draft.pendingRemovals.size > pendingCount
      ;(isFresh ? fresh : known).push(new MergedDelta(value, hash, added))
      if (isFresh) deltas.push(value)
    }
    const replica = deltas.length === 0 ? this : new Table(draft, this.uptimeMs, { deltas, earlier: this.#history })
    return { replica, fresh, known, dropped }
  }

  /** A builder that starts with this table's contents. */
  toBuilder(): Builder {
    return new Builder(this.#parts, this.uptimeMs)
  }

  /** Applies a batch of the pending removals. */
  applyPendingRemovals(budget = batchSize): Table {
    return this.hasPendingRemovals ? this.#edit((draft) => draft.applyPendingRemovals(), budget) : this
  }

  /** Hides a batch of the versions that have expired. */
  hideExpired(): Table {
    if (this.keys.nextDeadlineMs > this.uptimeMs) return this
    return this.#edit(({ keys }) => keys.hideExpired(this.uptimeMs, batchSize))
  }

  /** Lifts the masks of these keys. */
  liftMasks(keys: ReadonlyArray<string>): Table {
    if (keys.length === 0) return this
    return this.#edit((draft) => keys.forEach((key) => draft.keys.update(key, { liftsMask: true }, this.uptimeMs)))
  }

  /**
   * Replaces the announced versions of one process. Readers see them like other versions, but they are not part of the
   * digest or the journal.
   */
  replaceAnnounced(before: ReadonlyArray<Version>, after: ReadonlyArray<Version>): Table {
    if (before.length + after.length === 0) return this
    return this.#edit(({ keys }) => {
      const old = new Map(before.map((version) => [version.key, version]))
      for (const added of after) {
        const removed = old.get(added.key)
        old.delete(added.key)
        if (removed !== added) keys.update(added.key, { added, removed: removed ? [removed] : [] }, this.uptimeMs)
      }
      for (const removed of old.values()) keys.update(removed.key, { removed: [removed] }, this.uptimeMs)
    })
  }

  /**
   * All deltas, in at least one batch of about this size as JSON. Each batch is made when it is asked for. The result
   * keeps the versions alive, but not the table and its indexes.
   */
  deltaBatches(maxTextBytes: number): Iterable<ReadonlyArray<Deltas.Delta>> {
    const { uptimeMs } = this
    const segments = Iterable.appendAll(this.dots.all(), this.#parts.pendingRemovals.keys())
    const bounds = { message_values: Infinity, message_bytes: maxTextBytes }
    const batches = Batches.chunkLazily(segments, bounds, estimateTextBytes)
    return Iterable.map(batches, (batch) => batch.map((segment) => deltaOf(segment, uptimeMs)))
  }

  /** The deltas that one step has merged, given the table before that step. */
  deltasSince(before: Table): ReadonlyArray<Deltas.Delta> {
    const merges: Array<ReadonlyArray<Deltas.Delta>> = []
    for (let next = this.#history; next !== undefined && next !== before.#history; next = next.earlier) {
      merges.push(next.deltas)
    }
    return merges.toReversed().flat()
  }

  digestOf(bucket: HashTrie.Bucket): Digest.Digest {
    return HashTrie.digestOf(this.dots.trie, bucket)
  }

  hashesIn(bucket: HashTrie.Bucket): ReadonlyArray<number> {
    return HashTrie.hashesIn(this.dots.trie, bucket)
  }

  select(hashes: ReadonlyArray<number>): ReadonlyArray<Packed.Packed> {
    return [...new Set(hashes)]
      .flatMap((hash) => HashTrie.get(this.dots.trie, hash))
      .map((segment) => Packed.pack(deltaOf(segment, this.uptimeMs)))
  }
}

/** A table without any deltas. */
export const emptyTable: Table = new Table(
  {
    dots: new Dots(),
    keys: new Keys(),
    pendingRemovals: SortedMap.make<DotRange, PendingCause>((a, b) => compareDots(a, b) || a.end - b.end),
    pendingWriteCount: 0
  },
  0
)

/** Narrows a replica to a table. The gossip protocol stores the map's table under the general type `Replica`. */
export const asTable = (replica: Replica): Table => {
  if (replica instanceof Table) return replica
  throw new TypeError("the replica of the map component is no table")
}
