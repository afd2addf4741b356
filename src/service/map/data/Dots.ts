/**
 * The status of every dot (the id of a write) that a replica knows: it is a live version, or it lies in a removed
 * range.
 *
 * A removal leaves only its range behind, and adjacent ranges are merged. So once all deltas have arrived, the number
 * of ranges is at most the number of live versions plus the number of writers. Repair compares the hashes of dots and
 * ranges, never of values.
 */
import * as Digest from "../../../node/gossip/data/Digest.ts"
import * as HashTrie from "../../../node/gossip/data/HashTrie.ts"
import * as SortedMap from "./SortedMap.ts"
import { compareDots, type Dot, type DotRange, make as makeVersion, type Version } from "./Version.ts"

/** Consecutive dots of one writer: a single live version, or a removed range. */
export type Segment = Version | DotRange

/** Whether a segment is a removed range. */
export const isRange = (segment: Segment): segment is DotRange => "end" in segment

const endOf = (segment: Segment): number => (isRange(segment) ? segment.end : segment.seq + 1)

/** Identifies a live version at every node. */
export const hashOfDot = ({ seq, writer }: Dot): number => Digest.hashText(`${writer} ${seq}`)

/**
 * The hashes of two adjacent ranges add up to the hash of their union. So a digest does not depend on how ranges were
 * merged.
 */
export const hashOfRange = ({ end, seq, writer }: DotRange): number =>
  Digest.minus(Digest.hashText(`${writer}<${end}`), Digest.hashText(`${writer}<${seq}`))

const hashOf = (segment: Segment): number => (isRange(segment) ? hashOfRange(segment) : hashOfDot(segment))

/**
 * What a segment adds to the digest's count. A removed dot counts twice, as written and as removed. So the count only
 * grows, and a replica that is behind has a smaller count.
 */
const weightOf = (segment: Segment): number => (isRange(segment) ? 2 * (segment.end - segment.seq) : 1)

/** How many segments `loadTrie` hashes between two pauses. That takes a few ms. */
const hashesPerSlice = 10_000

/** The result of removing a range. */
export interface Removal {
  /** The live versions that were in it. */
  readonly versions: ReadonlyArray<Version>
  /** How many segments were touched. */
  readonly work: number
  /** What is left of the range if the budget did not suffice. */
  readonly rest: DotRange | undefined
}

/** Mutable. To preserve a state, make a fork (a copy-on-write copy), and change only the fork. */
export class Dots {
  /** Sorted by their first dots, which is enough because segments do not overlap. */
  readonly #segments: SortedMap.SortedSet<Segment>
  /** The same segments by their hashes. */
  trie: HashTrie.HashTrie<Segment>
  /**
   * The token that marks the trie nodes which this fork may change in place. It is not `this`, because each trie node
   * would then keep a whole old fork in memory.
   */
  readonly #owner: HashTrie.Owner = {}
  #weight: number
  rangeCount: number
  readonly #updatesTrie: boolean

  /** Forks `from`, or starts empty without it. Without `updatesTrie`, the trie is stale until `loadTrie` has run. */
  constructor(from?: Dots, updatesTrie = true) {
    this.#updatesTrie = updatesTrie
    this.#segments = from === undefined ? SortedMap.make<Segment>(compareDots) : from.#segments.clone()
    this.trie = from?.trie ?? HashTrie.empty
    this.#weight = from === undefined ? 0 : from.#weight
    this.rangeCount = from?.rangeCount ?? 0
  }

  get digest(): Digest.Digest {
    return { count: this.#weight, sum: this.trie.sum }
  }

  /** All segments, in the order of their dots. */
  all(): Iterable<Segment> {
    return this.#segments.keys()
  }

  /**
   * Builds the trie in bulk, and returns the live versions in the order of their dots. It yields after each slice of
   * work. The dots must not change until it has returned.
   */
  *loadTrie(): Generator<void, ReadonlyArray<Version>> {
    // The arrays get their final size at once, as in `Keys.load`.
    const { size } = this.#segments
    const hashes = Array<number>(size)
    const items = Array<Segment>(size)
    const versions = Array<Version>(size - this.rangeCount)
    let index = 0
    let versionCount = 0
    for (const segment of this.#segments.keys()) {
      if (!isRange(segment)) versions[versionCount++] = segment
      hashes[index] = hashOf(segment)
      items[index] = segment
      index++
      if (index % hashesPerSlice === 0) yield
    }
    this.trie = yield* HashTrie.load({ hashes, items })
    return versions
  }

  /** The last segment that begins before a dot of this writer. */
  #before(writer: string, seq: number): Segment | undefined {
    const lower = this.#segments.nextLowerKey({ writer, seq, end: 0 })
    return lower?.writer === writer ? lower : undefined
  }

  /** The segment that a dot lies in; undefined if this replica has not heard of it. */
  find({ seq, writer }: Dot): Segment | undefined {
    const lower = this.#before(writer, seq + 1)
    return lower !== undefined && endOf(lower) > seq ? lower : undefined
  }

  /** Whether all of a range is removed already. */
  covers(range: DotRange): boolean {
    const found = this.find(range)
    return found !== undefined && isRange(found) && found.end >= range.end
  }

  /** The live versions in a range. */
  *versionsIn({ end, seq, writer }: DotRange): Generator<Version, undefined> {
    for (const segment of this.#segments.keys({ writer, seq, end: 0 })) {
      if (segment.writer !== writer || segment.seq >= end) return
      if (!isRange(segment)) yield segment
    }
  }

  /** Whether a live version lies in a range. */
  hasVersionIn(range: DotRange): boolean {
    return this.versionsIn(range).next().done !== true
  }

  /** Adds a version unless this replica has heard of its dot, and returns it as it is stored. */
  addVersion(version: Version): Version | undefined {
    const lower = this.#before(version.writer, version.seq + 1)
    if (lower !== undefined && endOf(lower) > version.seq) return undefined
    // Reuse a stored string for the writer's id, so that a million versions do not keep a million copies of it.
    const writer = (lower ?? this.#before(version.writer, Infinity))?.writer ?? version.writer
    const stored = makeVersion(writer, version.seq, version.at, version.key, version.packed, version.deadlineMs)
    this.#add(stored)
    return stored
  }

  /** Adds a segment that overlaps no other. */
  #add(segment: Segment): void {
    this.#segments.set(segment, undefined)
    if (this.#updatesTrie) this.trie = HashTrie.insert(this.trie, hashOf(segment), segment, this.#owner)
    this.#weight += weightOf(segment)
    if (isRange(segment)) this.rangeCount++
  }

  #delete(segment: Segment): void {
    this.#segments.delete(segment)
    if (this.#updatesTrie) this.trie = HashTrie.remove(this.trie, hashOf(segment), segment, this.#owner)
    this.#weight -= weightOf(segment)
    if (isRange(segment)) this.rangeCount--
  }

  /**
   * Removes a range. It stops before a live version once it has touched `budget` segments, because one range may cover
   * a million versions.
   */
  remove(range: DotRange, budget: number): Removal {
    if (range.end <= range.seq || this.covers(range)) return { versions: [], work: 1, rest: undefined }
    const { writer } = range
    const lower = this.#before(writer, range.seq)
    const touched: Array<Segment> = lower !== undefined && isRange(lower) && lower.end >= range.seq ? [lower] : []
    let rest: DotRange | undefined
    for (const segment of this.#segments.keys({ writer, seq: range.seq, end: 0 })) {
      if (segment.writer !== writer || segment.seq > range.end || (segment.seq === range.end && !isRange(segment)))
        break
      if (touched.length >= budget && !isRange(segment) && segment.seq > range.seq) {
        rest = { writer, seq: segment.seq, end: range.end }
        break
      }
      touched.push(segment)
    }
    for (const segment of touched) this.#delete(segment)
    const first = touched[0]
    const last = touched.at(-1)
    this.#add({
      writer: first?.writer ?? writer,
      seq: Math.min(range.seq, first?.seq ?? Infinity),
      end: rest?.seq ?? Math.max(range.end, last === undefined ? 0 : endOf(last))
    })
    return {
      versions: touched.filter((segment): segment is Version => !isRange(segment)),
      work: touched.length + 1,
      rest
    }
  }
}
