/**
 * What has become of every dot that a replica has heard of: it is a live version, or it lies in a removed range.
 *
 * Ranges that touch are merged. So there are no more of them than live versions and writers, and that is all that a
 * removal leaves behind. Repair compares the hashes of dots and ranges, never of values.
 */
import * as Digest from "../../../node/gossip/data/Digest.ts"
import * as HashTrie from "../../../node/gossip/data/HashTrie.ts"
import * as SortedMap from "./SortedMap.ts"
import { compareDots, type Dot, type DotRange, type Version } from "./Version.ts"

/** A stretch of one writer's dots. */
export type Segment = Version | DotRange

/** Whether a segment is a removed range. */
export const isRange = (segment: Segment): segment is DotRange => "end" in segment

const endOf = (segment: Segment): number => (isRange(segment) ? segment.end : segment.seq + 1)

/** Identifies a live version at every node. */
export const hashOfDot = ({ seq, writer }: Dot): number => Digest.hashText(`${writer} ${seq}`)

/**
 * It telescopes: the hashes of two ranges that touch add up to that of their union. So a digest does not depend on how
 * ranges were merged.
 */
export const hashOfRange = ({ end, seq, writer }: DotRange): number =>
  Digest.minus(Digest.hashText(`${writer}<${end}`), Digest.hashText(`${writer}<${seq}`))

const hashOf = (segment: Segment): number => (isRange(segment) ? hashOfRange(segment) : hashOfDot(segment))

/**
 * A removed dot counts twice, as written and as removed. So the count only grows, and the replica that is behind has
 * the smaller one.
 */
const weightOf = (segment: Segment): number => (isRange(segment) ? 2 * (segment.end - segment.seq) : 1)

/** The result of removing a range. */
export interface Removal {
  /** The live versions that were in it. */
  readonly versions: ReadonlyArray<Version>
  /** How many segments were touched. */
  readonly work: number
  /** What is left of the range if the budget did not suffice. */
  readonly rest: DotRange | undefined
}

/** Mutable. To keep a version, change only its forks. */
export class Dots {
  /** They do not overlap, so their first dots order them. */
  readonly #segments: SortedMap.SortedSet<Segment>
  /** The same segments by their hashes. */
  trie: HashTrie.HashTrie<Segment>
  /**
   * Owns what this fork has changed in the trie. Were that the fork itself, each node of the trie would keep a whole
   * earlier version alive.
   */
  readonly #owner: HashTrie.Owner = {}
  #weight: number
  rangeCount: number

  /** Makes a fork, or else an empty one. */
  constructor(from?: Dots) {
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
    // A million versions must not keep a million copies of their writer's id.
    const writer = (lower ?? this.#before(version.writer, Infinity))?.writer ?? version.writer
    const { at, deadlineMs, key, owner, packed, seq } = version
    const stored = { writer, seq, at, key, packed, deadlineMs, owner }
    this.#add(stored)
    return stored
  }

  /** Adds a segment that overlaps no other. */
  #add(segment: Segment): void {
    this.#segments.set(segment, true)
    this.trie = HashTrie.insert(this.trie, hashOf(segment), segment, this.#owner)
    this.#weight += weightOf(segment)
    if (isRange(segment)) this.rangeCount++
  }

  #delete(segment: Segment): void {
    this.#segments.delete(segment)
    this.trie = HashTrie.remove(this.trie, hashOf(segment), segment, this.#owner)
    this.#weight -= weightOf(segment)
    if (isRange(segment)) this.rangeCount--
  }

  /**
   * Removes a range. It stops before a live version once it has touched `budget` segments: one range may cover a
   * million.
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
    const [first, last] = [touched[0], touched.at(-1)]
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
