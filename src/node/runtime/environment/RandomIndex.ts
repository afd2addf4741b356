/** Chooses an index at random, with any `Random` that a user may provide. */
import type * as Random from "effect/Random"

/**
 * A random integer from 0 to `length − 1`. A real generator draws less than 1, but a stub may return exactly 1, or any
 * other number. So the index is clamped, and NaN counts as 0.
 */
export const randomIndex = (random: Random.Random, length: number): number =>
  Math.max(0, Math.min((random.nextDoubleUnsafe() * length) | 0, length - 1))
