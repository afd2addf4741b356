/**
 * A closed-loop load generator.
 */
import * as Effect from "effect/Effect"
import { nowMs } from "./Clock.ts"
import { concurrently, indices } from "./Processes.ts"

export const inFlight = 64

/** Keeps `inFlight` writes going for `seconds`, and waits for the last ones. Returns how many there were, and how long they took. */
export const saturate = Effect.fnUntraced(function* <E>(seconds: number, write: Effect.Effect<unknown, E>) {
  const startMs = nowMs()
  let writes = 0
  const writer = Effect.gen(function* () {
    while (nowMs() - startMs < seconds * 1000) {
      yield* write
      writes++
    }
  })
  yield* Effect.forEach(indices(inFlight), () => writer, concurrently)
  return { writes, elapsedMs: nowMs() - startMs }
})
