/**
 * The sources of chance of a world.
 */
import * as Effect from "effect/Effect"
import * as Random from "effect/Random"

/**
 * The source of chance for one part of a run. Each part draws from a source of its own, so a change in one part does not
 * change what the others draw.
 */
export const deriveRng = (seed: string | number, part: string): Effect.Effect<Random.Random> =>
  Effect.service(Random.Random).pipe(Random.withSeed(`${seed}/${part}`))
