/**
 * Starts handlers in order, each once it has a permit.
 *
 * While no permit is free, the node normally stops reading its input (backpressure). But in its initial sync, it must
 * go on reading, because its peers' messages end the sync, and the running handlers may be waiting for that. So the
 * handlers that cannot start yet wait in a backlog. After the sync, the node reads on only when that backlog is empty.
 */
import * as Effect from "effect/Effect"
import * as Latch from "effect/Latch"
import * as MutableList from "effect/MutableList"
import type { Permits } from "./Permits.ts"

/** Starts a handler, which must release its permit. Returns when the node may read on. */
export type Start = (handler: Effect.Effect<void>) => Effect.Effect<unknown>

/** Makes the function with which the node's loop starts handlers. `fork` runs an effect in a new fiber. */
export const make = (
  permits: Permits,
  isSyncing: () => boolean,
  fork: (effect: Effect.Effect<void>) => Effect.Effect<unknown>
): Start => {
  const start: Start = (handler) => Effect.andThen(permits.take, fork(handler))

  const backlog = MutableList.make<Effect.Effect<void>>()
  /** Open while no handler waits in the backlog. */
  const drained = Latch.makeUnsafe(true)
  const drain = Effect.gen(function* () {
    for (let next = MutableList.take(backlog); next !== MutableList.Empty; next = MutableList.take(backlog)) {
      yield* start(next)
    }
    drained.openUnsafe()
  })
  const enqueue: Start = Effect.fnUntraced(function* (handler) {
    MutableList.append(backlog, handler)
    if (drained.closeUnsafe()) yield* fork(drain)
    if (!isSyncing()) yield* drained.await
  })

  return (handler) =>
    Effect.suspend(() =>
      !drained.isOpen() || (permits.areExhausted() && isSyncing()) ? enqueue(handler) : start(handler)
    )
}
