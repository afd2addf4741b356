/**
 * A digest is a fingerprint of a set: the number of its values and the sum of their hashes.
 *
 * The sum does not depend on the order of insertion, and adding a value costs one hash. Two different sets collide with
 * a probability of 2^−52. The hash is not cryptographic: it does not protect against a malicious sender.
 */
import { key, type Value } from "../../protocol/Value.ts"

/** A fingerprint of a set of values. */
export interface Digest {
  readonly count: number
  /** The sum of the hashes, modulo 2^52. */
  readonly sum: number
}

/** The digest of the items that were listed (sent to all nodes) up to the time `up_to`, in ms of the meeting clock. */
export interface AsOf extends Digest {
  readonly up_to: number
}

/** Hashes and their sums are below this, so that adding two of them is exact in a float. */
export const modulus = 2 ** 52

/** Addition modulo 2^52. It avoids a branch, which the CPU could not predict because sums of hashes are random. */
export const plus = (a: number, b: number): number => a + b - modulus * Math.floor((a + b) / modulus)

/** Subtraction modulo 2^52. */
export const minus = (a: number, b: number): number => (a < b ? a - b + modulus : a - b)

// The multipliers and the finalizer of cyrb53 by bryc (public domain): two lanes of 32 bits that are mixed at the end.
const finalize = (first: number, second: number): number => {
  const high = Math.imul(first ^ (first >>> 16), 2246822507) ^ Math.imul(second ^ (second >>> 13), 3266489909)
  const low = Math.imul(second ^ (second >>> 16), 2246822507) ^ Math.imul(high ^ (high >>> 13), 3266489909)
  return (high & 0xfffff) * 2 ** 32 + (low >>> 0)
}

const seed = 0x9e3779b9 | 0

const hashInt32 = (integer: number): number =>
  finalize(Math.imul(seed ^ integer, 2654435761), Math.imul(~seed ^ integer, 1597334677))

/** The 52-bit hash of a text. */
export const hashText = (text: string): number => {
  let high = seed
  let low = ~seed
  for (let index = 0; index < text.length; index++) {
    const unit = text.charCodeAt(index)
    high = Math.imul(high ^ unit, 2654435761)
    low = Math.imul(low ^ unit, 1597334677)
  }
  return finalize(high, low)
}

/** Maelstrom's values are all 32-bit integers, which can be hashed without being printed. */
const isInt32 = (value: Value): value is number => typeof value === "number" && (value | 0) === value

/** The 52-bit hash of a value. Values that are equal as JSON have the same hash. It is part of the wire protocol. */
export const hash = (value: Value): number => (isInt32(value) ? hashInt32(value) : hashText(key(value)))

/** The digest of the empty set. */
export const empty: Digest = { count: 0, sum: 0 }

/** The digest of the union of two disjoint sets. */
export const union = (a: Digest, b: Digest): Digest => ({ count: a.count + b.count, sum: plus(a.sum, b.sum) })

/** The digest of the union of disjoint sets. */
export const unionAll = (digests: ReadonlyArray<Digest>): Digest => digests.reduce(union, empty)

/** The digest of a set without one of its subsets. */
export const without = (set: Digest, subset: Digest): Digest => ({
  count: set.count - subset.count,
  sum: minus(set.sum, subset.sum)
})

/** Whether two digests are of the same set, barring a collision. */
export const equals = (a: Digest, b: Digest): boolean => a.count === b.count && a.sum === b.sum
