/**
 * Seeded random number generators (RNGs) for the parts of a run.
 */
import * as Effect from "effect/Effect"
import * as Random from "effect/Random"

/**
 * Derives an independent RNG for one part of a run, so that a change in one part does not affect what the others draw.
 */
export const deriveRng = (seed: string | number, part: string): Effect.Effect<Random.Random> =>
  Effect.service(Random.Random).pipe(Random.withSeed(`${seed}/${part}`))
