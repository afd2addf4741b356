/**
 * Runs `spread` on the calling thread.
 */
import * as Effect from "effect/Effect"
import { type Adapter, Cluster, type Slice } from "./Cluster.ts"
import type { Resolved } from "./Resolved.ts"

/** Sends all values, and returns the last slice. Dies on a defect of the user's policy or `Peers`. */
export const run = Effect.fnUntraced(function* <E, R>(
  options: Resolved,
  onSlice: (slice: Slice) => Effect.Effect<void, E, R>,
  adapter?: Adapter
) {
  const cluster = new Cluster(options, adapter)
  while (true) {
    const slice = cluster.advance()
    yield* onSlice(slice)
    if (slice.progress === 1) return slice
    yield* Effect.yieldNow
  }
})
