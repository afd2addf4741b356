/**
 * A mutable set of values that keeps only a 64-bit fingerprint of each: 11 to 21 bytes a value, however large it is.
 *
 * Among a million values, two share a fingerprint with a probability of 3 in 100 million. The salt keeps anybody from
 * making such a pair on purpose.
 */
import { hash } from "node:crypto"
import { key, type Value } from "../../node/protocol/Value.ts"

const maxLoadFactor = 0.75

/** The 32 bits from the byte `start` on, of a digest in which each character is a byte. */
const wordAt = (digest: string, start: number): number =>
  digest.charCodeAt(start) |
  (digest.charCodeAt(start + 1) << 8) |
  (digest.charCodeAt(start + 2) << 16) |
  (digest.charCodeAt(start + 3) << 24)

/**
 * The index of the slot that has a fingerprint, or else of the empty slot where it belongs, by linear probing. A slot
 * is two words, since a BigInt would be allocated for each comparison. The slot is empty if its first word is 0.
 */
const indexOf = (words: Int32Array, high: number, low: number): number => {
  const mask = words.length - 2
  let index = low & mask
  while (words[index] !== 0 && (words[index] !== high || words[index + 1] !== low)) index = (index + 2) & mask
  return index
}

/** An open-addressing hash set of fingerprints. Values that are equal as JSON count as one. */
export class Fingerprints {
  readonly #salt: string
  #words = new Int32Array(2048)
  #size = 0

  constructor(salt: string) {
    this.#salt = salt
  }

  get size(): number {
    return this.#size
  }

  #fingerprintOf(value: Value): readonly [high: number, low: number] {
    // A digest as text takes a fraction of the time of one in a `Buffer`.
    const digest = hash("sha256", this.#salt + key(value), "binary")
    return [wordAt(digest, 0) || 1, wordAt(digest, 4)]
  }

  has(value: Value): boolean {
    return this.#words[indexOf(this.#words, ...this.#fingerprintOf(value))] !== 0
  }

  /** Adds a value, and returns whether it is new. */
  add(value: Value): boolean {
    const isNew = this.#insert(...this.#fingerprintOf(value))
    if (!isNew) return false
    this.#size++
    if (2 * this.#size > this.#words.length * maxLoadFactor) this.#grow()
    return true
  }

  #insert(high: number, low: number): boolean {
    const index = indexOf(this.#words, high, low)
    if (this.#words[index] !== 0) return false
    this.#words[index] = high
    this.#words[index + 1] = low
    return true
  }

  #grow(): void {
    const old = this.#words
    this.#words = new Int32Array(2 * old.length)
    for (let index = 0; index < old.length; index += 2) {
      const high = old[index] ?? 0
      if (high !== 0) this.#insert(high, old[index + 1] ?? 0)
    }
  }
}
