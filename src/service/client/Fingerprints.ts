/**
 * A mutable set of values that keeps only a 64-bit fingerprint of each: 11 to 21 bytes a value, however large it is.
 *
 * Among a million values, two share a fingerprint with a probability of 3 in 100 million. The salt keeps anybody from
 * making such a pair on purpose.
 */
import { createHash } from "node:crypto"
import { key, type Value } from "../../node/protocol/Value.ts"

const emptySlot = 0n

const maxLoadFactor = 0.75

/** The slot that has a fingerprint, or else the empty one where it belongs, by linear probing. */
const indexOf = (slots: BigUint64Array, fingerprint: bigint): number => {
  let index = Number(fingerprint % BigInt(slots.length))
  while (slots[index] !== emptySlot && slots[index] !== fingerprint) index = (index + 1) % slots.length
  return index
}

/** An open-addressing hash set of fingerprints. Values that are equal as JSON count as one. */
export class Fingerprints {
  readonly #salt: string
  #slots = new BigUint64Array(1024)
  #size = 0

  constructor(salt: string) {
    this.#salt = salt
  }

  get size(): number {
    return this.#size
  }

  #fingerprintOf(value: Value): bigint {
    return createHash("sha256").update(this.#salt).update(key(value)).digest().readBigUInt64LE() || 1n
  }

  has(value: Value): boolean {
    return this.#slots[indexOf(this.#slots, this.#fingerprintOf(value))] !== emptySlot
  }

  /** Adds a value, and returns whether it is new. */
  add(value: Value): boolean {
    const fingerprint = this.#fingerprintOf(value)
    const index = indexOf(this.#slots, fingerprint)
    if (this.#slots[index] === fingerprint) return false
    this.#slots[index] = fingerprint
    if (++this.#size > this.#slots.length * maxLoadFactor) {
      const larger = new BigUint64Array(2 * this.#slots.length)
      for (const slot of this.#slots) if (slot !== emptySlot) larger[indexOf(larger, slot)] = slot
      this.#slots = larger
    }
    return true
  }
}
