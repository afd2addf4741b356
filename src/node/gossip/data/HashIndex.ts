/**
 * Finds the positions in an append-only log by their hashes: a chained hash table in typed arrays. Mutable.
 *
 * The table grows by linear hashing (Litwin 1980): every append splits one chain, so no append rehashes the whole
 * table. A chain holds the hashes with the same low bits, and repair defines its buckets by low bits too (see
 * HashTrie.ts). So the table can list the hashes of a bucket without a trie.
 */
import { type Bucket, modulusOf } from "./HashTrie.ts"

/** No position. It ends a chain. */
export const none = -1

const initialCapacity = 8

const copyInto = <Numbers extends Float64Array | Int32Array>(larger: Numbers, numbers: Numbers): Numbers => {
  larger.set(numbers)
  return larger
}

/** An index of the positions from 0 up to `size`. Several positions may have the same hash. */
export class HashIndex {
  size = 0
  #hashes = new Float64Array(initialCapacity)
  /** The first position of each chain. There are `size + 1` chains. */
  #heads = new Int32Array(initialCapacity).fill(none)
  /** For each position, the next one in its chain. */
  #links = new Int32Array(initialCapacity)
  /** The largest power of two that does not exceed the number of chains. */
  #modulus = 1

  /** The hashes from position `from` up to but not including `to`. The array is a view: do not change it. */
  hashes(from: number, to: number): Float64Array {
    return this.#hashes.subarray(from, to)
  }

  /** A position with this hash, or {@link none}. To get the next such position, pass the result as `after`. */
  find(hash: number, after: number = none): number {
    let position = after === none ? this.#first(this.#chainOf(hash)) : this.#next(after)
    while (position !== none && this.#hashes[position] !== hash) position = this.#next(position)
    return position
  }

  /** Adds a hash at the next position, which is `size`. */
  append(hash: number): void {
    if (this.size + 1 === this.#heads.length) this.#grow()
    this.#hashes[this.size] = hash
    this.#link(this.size)
    this.size++
    this.#split()
  }

  /** The hashes in a bucket, in no useful order. */
  hashesIn(bucket: Bucket): Array<number> {
    const modulus = modulusOf(bucket)
    const remainder = bucket - modulus
    const found: Array<number> = []
    // A large bucket consists of whole chains. A small one is a part of a single chain.
    const isWhole = modulus <= this.#modulus
    for (let chain = this.#chainOf(remainder); chain <= this.size; chain += modulus) {
      for (let position = this.#first(chain); position !== none; position = this.#next(position)) {
        const hash = this.#hashes[position] ?? 0
        if (isWhole || hash % modulus === remainder) found.push(hash)
      }
    }
    return found
  }

  #first(chain: number): number {
    return this.#heads[chain] ?? none
  }

  #next(position: number): number {
    return this.#links[position] ?? none
  }

  /** The chain of a hash: `hash % (2 * modulus)` if that chain exists already, and otherwise `hash % modulus`. */
  #chainOf(hash: number): number {
    const chain = hash & (2 * this.#modulus - 1)
    return chain <= this.size ? chain : chain - this.#modulus
  }

  #link(position: number): void {
    const chain = this.#chainOf(this.#hashes[position] ?? 0)
    this.#links[position] = this.#first(chain)
    this.#heads[chain] = position
  }

  /** Adds a chain at the end, and moves its hashes there from the chain that has held them so far. */
  #split(): void {
    if (this.size === 2 * this.#modulus) this.#modulus *= 2
    const chain = this.size - this.#modulus
    let position = this.#first(chain)
    this.#heads[chain] = none
    this.#heads[this.size] = none
    while (position !== none) {
      const next = this.#next(position)
      this.#link(position)
      position = next
    }
  }

  #grow(): void {
    const capacity = 2 * this.#heads.length
    this.#hashes = copyInto(new Float64Array(capacity), this.#hashes)
    this.#heads = copyInto(new Int32Array(capacity), this.#heads)
    this.#links = copyInto(new Int32Array(capacity), this.#links)
  }
}
