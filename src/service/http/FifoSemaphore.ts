/**
 * A weighted semaphore that serves in the order of arrival. With Effect's semaphore, a large waiter may starve behind
 * small ones.
 */
import * as Effect from "effect/Effect"
import * as Latch from "effect/Latch"

/** A semaphore. */
export interface FifoSemaphore {
  /** Runs an effect once there is capacity for its weight. An effect that exceeds the whole capacity runs alone. */
  readonly run: <A, E, R>(weight: number, effect: Effect.Effect<A, E, R>) => Effect.Effect<A, E, R>
  readonly hasWaiters: () => boolean
}

interface Waiter {
  readonly weight: number
  readonly admitted: Latch.Latch
}

/** Makes a semaphore. */
export const make = (capacity: number): FifoSemaphore => {
  const waiting = new Set<Waiter>()
  let used = 0

  const admit = (): void => {
    for (const waiter of waiting) {
      if (used > 0 && used + waiter.weight > capacity) return
      waiting.delete(waiter)
      used += waiter.weight
      waiter.admitted.openUnsafe()
    }
  }

  const run: FifoSemaphore["run"] = (weight, effect) =>
    Effect.uninterruptibleMask((restore) => {
      const waiter: Waiter = { weight, admitted: Latch.makeUnsafe() }
      const leave = Effect.sync(() => {
        const wasWaiting = waiting.delete(waiter)
        if (!wasWaiting) used -= weight
        admit()
      })
      waiting.add(waiter)
      admit()
      // Yield, so that a waiter does not run on the call stack of the fiber that releases the semaphore.
      const turn = waiting.has(waiter) ? Effect.andThen(waiter.admitted.await, Effect.yieldNow) : Effect.void
      return Effect.ensuring(restore(Effect.andThen(turn, effect)), leave)
    })

  return { run, hasWaiters: () => waiting.size > 0 }
}
