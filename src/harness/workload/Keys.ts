/**
 * Which keys clients read and write, as Elle's generator chooses them.
 *
 * A few keys are in use at a time, each twice as likely as the one before it. The values of a key are 1, 2, 3 and so on. When a key
 * has had its last value, the next new key takes its place.
 */
import type * as Random from "effect/Random"

/** The keys in use, with the last value of each. */
export type Keys = ReadonlyArray<readonly [key: number, last: number]>

/** The first keys. */
export const make = (count: number): Keys => Array.from({ length: count }, (_, key) => [key, 0])

/** A read or a write of a key; the value is null for a read. */
export interface Access {
  readonly key: number
  readonly value: number | null
}

/** Draws a read or a write, both as likely, of a key that has at most so many values. */
export const draw = (keys: Keys, maxWrites: number, random: Random.Random): readonly [Access, Keys] => {
  const isRead = random.nextDoubleUnsafe() < 0.5
  // Uniform in 1..2^n, so that the place n − 1 is as likely as all before it together.
  const drawn = Math.log2(1 + random.nextDoubleUnsafe() * (2 ** keys.length - 1))
  const place = Math.min(Math.floor(drawn), keys.length - 1)
  const [key, last] = keys[place] ?? [0, 0]
  if (isRead) return [{ key, value: null }, keys]
  if (last < maxWrites) return [{ key, value: last + 1 }, keys.with(place, [key, last + 1])]
  const fresh = 1 + Math.max(...keys.map(([one]) => one))
  return draw(keys.with(place, [fresh, 0]), maxWrites, random)
}
