/** The mutable side of a table: how a delta changes its dots and its keys. */
import * as Iterable from "effect/Iterable"
import { Dots, isRange } from "./Dots.ts"
import { contentsOf, expiresSoon, heapBytesOf, Keys, type Update } from "./Keys.ts"
import * as SortedMap from "./SortedMap.ts"
import { type DotRange, rangeOf, type Version } from "./Version.ts"

/** The size of one removed range in the heap, and in the journal. */
export const rangeBytes = { heap: 120, text: 45 }

/**
 * Why a range that waits to be applied was removed:
 * - `expiry`: a delta says that its versions have expired.
 * - `likely-expiry`: it comes from a repair, which gives no cause. All its versions have expired here, or soon will.
 * - `write`: it may have versions that a client has removed or replaced.
 */
export type PendingCause = "expiry" | "likely-expiry" | "write"

/** What a table is made of. Mutable until it is handed to a table. */
export interface Parts {
  readonly dots: Dots
  readonly keys: Keys
  /** Removed ranges that are known, but not applied yet. */
  readonly pendingRemovals: SortedMap.SortedMap<DotRange, PendingCause>
  /** How many of these ranges have the cause `write`. */
  readonly pendingWriteCount: number
}

/** The heap size of a table's parts. */
export const heapBytes = ({ pendingRemovals, dots, keys }: Parts): number =>
  keys.counts.heapBytes + rangeBytes.heap * (dots.rangeCount + pendingRemovals.size)

/**
 * How much these removals grow the heap. Removing a live version frees more than its range takes, so they grow it only
 * if they remove no version that this replica holds.
 */
const growthByRanges = ({ dots }: Parts, ranges: ReadonlyArray<DotRange>): number =>
  ranges.some((range) => dots.hasVersionIn(range))
    ? 0
    : rangeBytes.heap * ranges.filter((range) => !dots.covers(range)).length

/** A mutable copy of a table's parts, from which the next table is built. */
export class Draft implements Parts {
  readonly dots: Dots
  readonly keys: Keys
  readonly pendingRemovals: SortedMap.SortedMap<DotRange, PendingCause>
  pendingWriteCount: number
  readonly uptimeMs: number
  /** How many more segments this draft may touch. */
  budget: number

  constructor({ pendingRemovals, pendingWriteCount, dots, keys }: Parts, uptimeMs: number, budget: number) {
    this.dots = new Dots(dots)
    this.keys = new Keys(keys)
    this.pendingRemovals = pendingRemovals.clone()
    this.pendingWriteCount = pendingWriteCount
    this.uptimeMs = uptimeMs
    this.budget = budget
  }

  #postpone(range: DotRange, cause: PendingCause): void {
    if (this.pendingRemovals.get(range) !== undefined) return
    this.pendingRemovals.set(range, cause)
    if (cause === "write") this.pendingWriteCount++
  }

  #isPending({ seq, writer }: Version): boolean {
    const range = this.pendingRemovals.nextLowerKey({ writer, seq: seq + 1, end: 0 })
    return range?.writer === writer && range.end > seq
  }

  /**
   * Removes the other versions of a key whose removal is pending. Otherwise readers would see one of those versions
   * until a later batch removes it.
   */
  #removePendingSiblings(key: string): ReadonlyArray<Version> {
    const versions = this.pendingRemovals.size === 0 ? [] : contentsOf(this.keys.slots.get(key)).versions
    const pending = versions.length < 2 ? [] : versions.filter((one) => one.owner === undefined && this.#isPending(one))
    return pending.flatMap((version) => this.dots.remove(rangeOf(version), Infinity).versions)
  }

  /** Adds a version in place of the versions `removed`, unless its dot is known. Returns whether it was added. */
  #add(version: Version, removed: ReadonlyArray<Version> = []): boolean {
    const added = this.dots.addVersion(version)
    if (added !== undefined) this.keys.update(added.key, { added, removed }, this.uptimeMs)
    return added !== undefined
  }

  /** Removes ranges and adds a version, as one change of each key. What exceeds the budget is postponed. */
  write(
    ranges: ReadonlyArray<DotRange>,
    added: Version | undefined,
    cause: Update["cause"],
    pendingCause: PendingCause = cause === "expiry" ? cause : "write"
  ): void {
    if (ranges.length === 0) {
      if (added !== undefined) this.#add(added)
      return
    }
    const removedByKey = new Map<string, Array<Version>>()
    for (const range of ranges) {
      // A batch of expired versions is applied whole, although it also touches the ranges next to it. The digests that
      // peers compare do not account for a postponed rest, so it would start needless pulls.
      const dotCount = range.end - range.seq
      const isWhole = cause === "expiry" && dotCount <= this.budget
      const { rest, versions, work } = this.dots.remove(range, isWhole ? Infinity : this.budget)
      // Single dots are not charged to the budget, because the size of a message already bounds their number.
      if (dotCount > 1) this.budget -= isWhole ? versions.length : work
      if (rest !== undefined) this.#postpone(rest, pendingCause)
      for (const version of versions) removedByKey.getOrInsert(version.key, []).push(version)
    }
    if (added !== undefined) {
      const isAdded = this.#add(added, removedByKey.get(added.key))
      if (isAdded) removedByKey.delete(added.key)
    }
    for (const [key, removed] of removedByKey) {
      this.keys.update(key, { removed: [...removed, ...this.#removePendingSiblings(key)], cause }, this.uptimeMs)
    }
  }

  /**
   * Takes a removed range from a repair. If it covers a live version, it is queued until the repair's other ranges have
   * been merged. Those may cover more versions of the same key, which must be removed together.
   */
  takeRange(range: DotRange): void {
    if (!this.dots.hasVersionIn(range)) return this.write([range], undefined, undefined)
    // This scan may be long, but it takes about a hundredth of the time that removing the same versions takes.
    const hasLastingVersion = Iterable.some(this.dots.versionsIn(range), (one) => !expiresSoon(one, this.uptimeMs))
    this.#postpone(range, hasLastingVersion ? "write" : "likely-expiry")
  }

  /** Applies the pending removals, as far as the budget goes. */
  applyPendingRemovals(): void {
    for (
      let range = this.pendingRemovals.minKey();
      range !== undefined && this.budget > 0;
      range = this.pendingRemovals.minKey()
    ) {
      const cause = this.pendingRemovals.get(range)
      this.pendingRemovals.delete(range)
      if (cause === "write") this.pendingWriteCount--
      this.budget--
      this.write([range], undefined, cause === "expiry" ? cause : undefined, cause)
    }
  }

  /**
   * The net growth of the heap by a version: its size, less the size of the versions that it replaces. A pulled version
   * does not list what it replaces. If its key has just one version, and that version is older, assume that the pull
   * will remove it.
   */
  #growthBy(version: Version, ranges: ReadonlyArray<DotRange>): number {
    if (this.dots.find(version) !== undefined) return 0
    const held = ranges.length === 0 ? contentsOf(this.keys.slots.get(version.key)).versions : []
    const replaced =
      held.length === 1
        ? held.filter(({ at, owner }) => owner === undefined && at < version.at)
        : ranges.map((range) => this.dots.find(range))
    return replaced.reduce(
      (bytes, found) => (found === undefined || isRange(found) ? bytes : bytes - heapBytesOf(found)),
      heapBytesOf(version)
    )
  }

  /** Whether a delta leaves the table within a limit, or at least does not make it grow. */
  hasRoomFor(version: Version | undefined, ranges: ReadonlyArray<DotRange>, maxHeapBytes: number): boolean {
    const roomBytes = Math.max(0, maxHeapBytes - heapBytes(this))
    if (version === undefined) return growthByRanges(this, ranges) <= roomBytes
    return heapBytesOf(version) <= roomBytes || this.#growthBy(version, ranges) <= roomBytes
  }
}
