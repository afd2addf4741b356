/**
 * The grow-only set of values (a G-Set), in the order in which they were learned.
 *
 * A set is immutable: it is a view of the first `size` values of an append-only log. Merging into the newest view appends to the log,
 * which later views share; merging into an older view copies its part of the log first. The log hashes each value once, and keeps
 * up to date what a comparison needs: a Merkle trie and two IBLTs.
 */
import * as JsonText from "../../protocol/JsonText.ts"
import type { Value } from "../../protocol/Value.ts"
import * as Digest from "./Digest.ts"
import * as HashTrie from "./HashTrie.ts"
import * as Iblt from "./Iblt.ts"
import * as Packed from "./Packed.ts"
import type { Item, Merged, Replica } from "./Replica.ts"

/** What the log and the trie take for each value, with the spare room of their arrays. */
const overheadBytes = 56

/** How much of the heap a value takes in a set. */
export const heapBytesOf = (packed: Packed.Packed): number => overheadBytes + Packed.heapBytes(packed)

/** A rough size of a printed number. Those are stored without their text. */
const bytesPerScalar = 8

/** A shorter log computes an IBLT on demand. Keeping one would take more memory than the values do. */
const minSizeForIblts = 4096

/** How many values one block of printed text holds. */
const blockSize = 512

/** Distinct values in the order of their insertion. Mutable. */
class Log {
  readonly values: Array<Packed.Packed> = []
  /** The index of each value in `values`. The log owns the trie, which is therefore changed in place. */
  trie: HashTrie.HashTrie<number> = HashTrie.empty
  #iblts: ReadonlyArray<Array<number>> = []
  /** The text of all full blocks, so that a `read` prints only what is new. V8 keeps it as a rope until it is read. */
  #blocks = ""
  #valuesInBlocks = 0
  /** The text of each value after the last full block, as far as values were printed. */
  #tail: Array<string> = []

  /** The index of a value, or −1. */
  indexOf(packed: Packed.Packed, hash: number): number {
    return HashTrie.get(this.trie, hash).find((index) => Packed.equals(this.values[index] ?? null, packed)) ?? -1
  }

  append(packed: Packed.Packed, hash: number): void {
    this.trie = HashTrie.insert(this.trie, hash, this.values.length, this)
    for (const cells of this.#iblts) Iblt.insert(cells, hash)
    if (this.values.push(packed) === minSizeForIblts) this.#iblts = Iblt.cellCounts.map((count) => this.iblt(count))
  }

  iblt(cellCount: number): Array<number> {
    const kept = this.#iblts.find((cells) => Iblt.cellCount(cells) === cellCount)
    return kept?.slice() ?? Iblt.make(HashTrie.hashesIn(this.trie, HashTrie.root), cellCount)
  }

  /** The first `count` values as a JSON array. */
  print(count: number): string {
    // A newer view was printed since: the blocks may hold more than `count` values.
    if (count < this.#valuesInBlocks) return JsonText.print(this.values.slice(0, count).map(Packed.unpack))
    for (let index = this.#valuesInBlocks + this.#tail.length; index < count; index++) {
      if (this.#tail.push(JsonText.print(Packed.unpack(this.values[index] ?? null))) < blockSize) continue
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
    for (const packed of this.#log.values.slice(0, this.size)) copy.append(packed, Digest.hash(Packed.unpack(packed)))
    return copy
  }

  merge(values: ReadonlyArray<Value>, maxHeapBytes: number = Infinity): Merged<GSet> {
    const log = this.#ownLog()
    const fresh: Array<Item> = []
    const known: Array<Item> = []
    const dropped: Array<Value> = []
    let { heapBytes, textBytes } = this
    for (const value of values) {
      const packed = Packed.pack(value)
      const hash = Digest.hash(value)
      const item = { hash, packed, count: 1, sum: hash }
      const bytes = heapBytesOf(packed)
      if (log.indexOf(packed, hash) !== -1) known.push(item)
      else if (heapBytes + bytes <= maxHeapBytes) {
        log.append(packed, hash)
        heapBytes += bytes
        textBytes += typeof packed === "string" ? packed.length + 1 : bytesPerScalar
        fresh.push(item)
      } else dropped.push(value)
    }
    const replica =
      fresh.length === 0 ? this : new GSet(log, { count: log.trie.count, sum: log.trie.sum }, heapBytes, textBytes)
    return { replica, fresh, known, dropped }
  }

  /** The beginning of the value. */
  labelOf(value: Value): string {
    return `${JsonText.printCompact(value).slice(0, 40)}…`
  }

  has(value: Value): boolean {
    const index = this.#log.indexOf(Packed.pack(value), Digest.hash(value))
    return index !== -1 && index < this.size
  }

  hasHash(hash: number): boolean {
    return HashTrie.get(this.#log.trie, hash).some((index) => index < this.size)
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
    return HashTrie.digestOf(this.#ownLog().trie, bucket)
  }

  hashesIn(bucket: HashTrie.Bucket): ReadonlyArray<number> {
    return HashTrie.hashesIn(this.#ownLog().trie, bucket)
  }

  select(hashes: ReadonlyArray<number>): ReadonlyArray<Packed.Packed> {
    const { trie, values } = this.#log
    return [...new Set(hashes)]
      .flatMap((hash) => HashTrie.get(trie, hash).filter((index) => index < this.size))
      .toSorted((a, b) => a - b)
      .map((index) => values[index] ?? null)
  }

  iblt(cellCount: number): Iblt.Cells {
    return this.#ownLog().iblt(cellCount)
  }

  /** The invariant that is broken if this set follows another one, as a sentence: a set only grows. */
  violations(before: GSet): ReadonlyArray<string> {
    if (this.size < before.size) return [`the set shrank from ${before.size} to ${this.size} values`]
    const [earlier, later] = [before.#log.values, this.#log.values]
    const isPrefix = earlier === later || earlier.slice(0, before.size).every((value, index) => value === later[index])
    return isPrefix ? [] : [`some of the ${before.size} values known were changed or replaced`]
  }
}

/** Narrows the replica in the gossip component's state, which is always a set. */
export const asGSet = (replica: Replica): GSet => {
  if (replica instanceof GSet) return replica
  throw new TypeError("the replica of the gossip component is not a set")
}
