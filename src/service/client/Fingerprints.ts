/**
 * A mutable set of values that keeps only a 64-bit fingerprint of each: 11 to 21 bytes a value, however large it is.
 *
 * Among a million values, two share a fingerprint with a probability of 3 in 100 million. The salt keeps anybody from making such a
 * pair on purpose.
 */
import { createHash } from "node:crypto"
import { key, type Value } from "../../node/protocol/Value.ts"

const emptySlot = 0n

const maxLoadFactor = 0.75

/** Inserts by linear probing, and returns whether the fingerprint is new. */
const insert = (slots: BigUint64Array, fingerprint: bigint): boolean => {
  let index = Number(fingerprint % BigInt(slots.length))
  for (; slots[index] !== emptySlot; index = (index + 1) % slots.length) {
    if (slots[index] === fingerprint) return false
  }
  slots[index] = fingerprint
  return true
}

/** An open-addressing hash set of fingerprints. Values that are equal as JSON count as one. */
export class Fingerprints {
  readonly #salt: string
  #slots = new BigUint64Array(1024)
  #size = 0

  constructor(salt: string) {
    this.#salt = salt
  }

  /** Adds a value, and returns whether it is new. */
  add(value: Value): boolean {
    const fingerprint = createHash("sha256").update(this.#salt).update(key(value)).digest().readBigUInt64LE() || 1n
    if (!insert(this.#slots, fingerprint)) return false
    if (++this.#size > this.#slots.length * maxLoadFactor) {
      const larger = new BigUint64Array(2 * this.#slots.length)
      for (const slot of this.#slots) if (slot !== emptySlot) insert(larger, slot)
      this.#slots = larger
    }
    return true
  }
}
