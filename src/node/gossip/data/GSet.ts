/**
 * The grow-only set of values (a G-Set), in the order in which they were learned.
 *
 * A set is immutable: it is a view of the first `size` values of an append-only log. Merging into the newest view
 * appends to the log, which later views share. Merging into an older view copies its part of the log first. The log
 * hashes each value once, and indexes it by that hash.
 */
import * as JsonText from "../../protocol/JsonText.ts"
import type { Value } from "../../protocol/Value.ts"
import * as Digest from "./Digest.ts"
import { HashIndex, none } from "./HashIndex.ts"
import type * as HashTrie from "./HashTrie.ts"
import type * as Iblt from "./Iblt.ts"
import * as Packed from "./Packed.ts"
import type { Item, Merged, Replica } from "./Replica.ts"
import { Summaries } from "./Summaries.ts"

/** The most heap that the log and its index take for each value, including the spare capacity of their arrays. */
const overheadBytes = 56

/** How much of the heap a value takes in a set. */
export const heapBytesOf = (packed: Packed.Packed): number => overheadBytes + Packed.heapBytes(packed)

/** A rough size of a number as JSON. It is an estimate, because numbers are stored without their text. */
const bytesPerScalar = 8

/** How many values one block of printed text holds. */
const blockSize = 512

/** Distinct values in the order of their insertion. Mutable. */
class Log {
  readonly values: Array<Packed.Packed> = []
  readonly index = new HashIndex()
  readonly summaries = new Summaries(this.index)
  /** The text of all full blocks, so that a `read` prints only what is new. V8 keeps it as a rope until it is read. */
  #blocks = ""
  #valuesInBlocks = 0
  /** The text of each value after the last full block, up to the last value that has been printed. */
  #tail: Array<string> = []

  /** The position of a value, or {@link none}. */
  positionOf(packed: Packed.Packed, hash: number): number {
    let position = this.index.find(hash)
    while (position !== none && !Packed.equals(this.values[position] ?? null, packed)) {
      position = this.index.find(hash, position)
    }
    return position
  }

  /** The positions with this hash among the first `count`: none or one, unless hashes collide. */
  positionsOf(hash: number, count: number): ReadonlyArray<number> {
    const found: Array<number> = []
    for (let position = this.index.find(hash); position !== none; position = this.index.find(hash, position)) {
      if (position < count) found.push(position)
    }
    return found
  }

  append(packed: Packed.Packed, hash: number): void {
    this.index.append(hash)
    this.values.push(packed)
  }

  /** The first `count` values as a JSON array. */
  print(count: number): string {
    // A newer view was printed since: the blocks may hold more than `count` values.
    if (count < this.#valuesInBlocks) return JsonText.print(this.values.slice(0, count).map(Packed.unpack))
    for (let index = this.#valuesInBlocks + this.#tail.length; index < count; index++) {
      this.#tail.push(JsonText.print(Packed.unpack(this.values[index] ?? null)))
      if (this.#tail.length < blockSize) continue
      const block = this.#tail.join(", ")
      this.#blocks = this.#valuesInBlocks === 0 ? block : `${this.#blocks}, ${block}`
      this.#valuesInBlocks += blockSize
      this.#tail = []
    }
    const rest = this.#tail.slice(0, count - this.#valuesInBlocks).join(", ")
    if (this.#valuesInBlocks === 0) return `[${rest}]`
    return rest === "" ? `[${this.#blocks}]` : `[${this.#blocks}, ${rest}]`
  }
}

/** An immutable set of values. Values that are equal as JSON are one. */
export class GSet implements Replica {
  static readonly empty: GSet = new GSet(new Log(), Digest.empty, 0, 0)

  /** Shared with older and newer sets. */
  readonly #log: Log
  readonly digest: Digest.Digest
  readonly heapBytes: number
  /** About how many bytes the values have as JSON. */
  readonly textBytes: number

  private constructor(log: Log, digest: Digest.Digest, heapBytes: number, textBytes: number) {
    this.#log = log
    this.digest = digest
    this.heapBytes = heapBytes
    this.textBytes = textBytes
  }

  get size(): number {
    return this.digest.count
  }

  /** A log of exactly this set's values: the shared one if no newer set has appended to it, else a copy. */
  #ownLog(): Log {
    // The log of `empty` stays empty, because `empty` lives as long as the process.
    if (this.#log.values.length === this.size && this.size > 0) return this.#log
    const copy = new Log()
    const { index, values } = this.#log
    index.hashes(0, this.size).forEach((hash, position) => copy.append(values[position] ?? null, hash))
    return copy
  }

  merge(values: ReadonlyArray<Value>, maxHeapBytes: number = Infinity): Merged<GSet> {
    const log = this.#ownLog()
    const fresh: Array<Item> = []
    const known: Array<Item> = []
    const dropped: Array<Value> = []
    let { heapBytes, textBytes } = this
    let { sum } = this.digest
    for (const value of values) {
      const packed = Packed.pack(value)
      const hash = Packed.hash(packed, value)
      const item = { hash, packed, count: 1, sum: hash }
      if (log.positionOf(packed, hash) !== none) {
        known.push(item)
        continue
      }
      const bytes = heapBytesOf(packed)
      if (heapBytes + bytes <= maxHeapBytes) {
        log.append(packed, hash)
        sum = Digest.plus(sum, hash)
        heapBytes += bytes
        textBytes += typeof packed === "string" ? packed.length + 1 : bytesPerScalar
        fresh.push(item)
      } else dropped.push(value)
    }
    const replica = fresh.length === 0 ? this : new GSet(log, { count: log.values.length, sum }, heapBytes, textBytes)
    return { replica, fresh, known, dropped }
  }

  /** A set's values have no keys, so the label is the first 40 characters of the value's JSON. */
  labelOf(value: Value): string {
    return `${JsonText.printCompact(value).slice(0, 40)}…`
  }

  has(value: Value): boolean {
    const position = this.#log.positionOf(Packed.pack(value), Digest.hash(value))
    return position !== none && position < this.size
  }

  hasHash(hash: number): boolean {
    return this.#log.positionsOf(hash, this.size).length > 0
  }

  /** Copies of the values from index `from` up to but not including `to`, oldest first. */
  slice(from = 0, to = this.size): ReadonlyArray<Value> {
    return this.#log.values.slice(Math.max(0, from), Math.min(to, this.size)).map(Packed.unpack)
  }

  /** Copies of the values from an index on, oldest first, each made when it is asked for. */
  *valuesFrom(from: number): Iterable<Value> {
    for (let index = from; index < this.size; index++) yield Packed.unpack(this.#log.values[index] ?? null)
  }

  /** The values from an index on as JSON, oldest first. None is parsed. */
  *textsFrom(from: number): Iterable<string> {
    for (let index = from; index < this.size; index++) yield Packed.textOf(this.#log.values[index] ?? null)
  }

  /** All values as a JSON array, oldest first. It is printed when the message is written. */
  printed(): JsonText.Printed {
    return new JsonText.Printed(() => this.#log.print(this.size))
  }

  digestOf(bucket: HashTrie.Bucket): Digest.Digest {
    return this.#ownLog().summaries.digestOf(bucket)
  }

  hashesIn(bucket: HashTrie.Bucket): ReadonlyArray<number> {
    return this.#ownLog().index.hashesIn(bucket)
  }

  select(hashes: ReadonlyArray<number>): ReadonlyArray<Packed.Packed> {
    return [...new Set(hashes)]
      .flatMap((hash) => this.#log.positionsOf(hash, this.size))
      .toSorted((a, b) => a - b)
      .map((position) => this.#log.values[position] ?? null)
  }

  iblt(cellCount: number): Iblt.Cells {
    return this.#ownLog().summaries.iblt(cellCount)
  }

  prepareIblt(count: number): void {
    this.#ownLog().summaries.updateIblt(Math.min(count, this.size))
  }

  /** Checks the invariant that a set only grows, given the set before a step. Returns a sentence if it is violated. */
  violations(before: GSet): ReadonlyArray<string> {
    if (this.size < before.size) return [`the set shrank from ${before.size} to ${this.size} values`]
    const earlier = before.#log.values
    const later = this.#log.values
    const isPrefix = earlier === later || earlier.slice(0, before.size).every((value, index) => value === later[index])
    return isPrefix ? [] : [`some of the ${before.size} values known were changed or replaced`]
  }
}

/** Narrows the replica in the gossip component's state, which is always a set. */
export const asGSet = (replica: Replica): GSet => {
  if (replica instanceof GSet) return replica
  throw new TypeError("the replica of the gossip component is not a set")
}
