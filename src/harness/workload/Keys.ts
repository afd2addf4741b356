/**
 * Chooses the keys that clients read and write, as Elle's generator does.
 *
 * A few keys are active at a time, each twice as likely as the one before it. The values of a key are 1, 2, 3 and so
 * on. Once a key has had its last value, a new key replaces it.
 */
import type * as Random from "effect/Random"

/** The active keys, each with the last value written to it. */
export type Keys = ReadonlyArray<readonly [key: number, last: number]>

/**
 * The limit on active keys. Each further key would be half as likely, so a 53-bit random number would never pick it.
 */
const maxActiveKeys = 64

/** The initial keys. */
export const make = (count: number): Keys => {
  const length = Math.min(count, maxActiveKeys)
  return Array.from({ length }, (_, index) => [count - length + index, 0])
}

/** A read or a write of a key; the value is null for a read. */
export interface Access {
  readonly key: number
  readonly value: number | null
}

/** Draws a read or a write with equal probability. A key gets at most `maxWrites` writes. */
export const draw = (keys: Keys, maxWrites: number, random: Random.Random): readonly [Access, Keys] => {
  const isRead = random.nextDoubleUnsafe() < 0.5
  // Uniform in 1..2^n, so that index n − 1 is about as likely as all lower indices together.
  const drawn = Math.log2(1 + random.nextDoubleUnsafe() * (2 ** keys.length - 1))
  const index = Math.min(Math.floor(drawn), keys.length - 1)
  const [key, last] = keys[index] ?? [0, 0]
  if (isRead) return [{ key, value: null }, keys]
  if (last < maxWrites) return [{ key, value: last + 1 }, keys.with(index, [key, last + 1])]
  const fresh = 1 + Math.max(...keys.map(([one]) => one))
  return draw(keys.with(index, [fresh, 0]), maxWrites, random)
}
