/**
 * A weighted semaphore that serves in the order of arrival. With Effect's semaphore, a large waiter may starve behind
 * small ones.
 */
import * as Effect from "effect/Effect"

/** A semaphore. */
export interface FifoSemaphore {
  /** Runs an effect once there is capacity for its weight. An effect that exceeds the whole capacity runs alone. */
  readonly run: <A, E, R>(weight: number, effect: Effect.Effect<A, E, R>) => Effect.Effect<A, E, R>
  readonly hasWaiters: () => boolean
}

interface Waiter {
  readonly weight: number
  readonly start: () => void
}

/** Makes a semaphore. */
export const make = (capacity: number): FifoSemaphore => {
  const waiting = new Set<Waiter>()
  let used = 0
  const fits = (weight: number): boolean => used === 0 || used + weight <= capacity

  const admit = (): void => {
    for (const waiter of waiting) {
      if (!fits(waiter.weight)) return
      waiting.delete(waiter)
      used += waiter.weight
      waiter.start()
    }
  }

  const run: FifoSemaphore["run"] = (weight, effect) =>
    Effect.uninterruptibleMask((restore) => {
      let start = (): void => undefined
      const waiter: Waiter = { weight, start: () => start() }
      const leave = Effect.sync(() => {
        if (!waiting.delete(waiter)) used -= weight
        admit()
      })
      if (waiting.size === 0 && fits(weight)) {
        used += weight
        return Effect.ensuring(restore(effect), leave)
      }
      waiting.add(waiter)
      const turn = Effect.callback<void>((resume) => {
        // Yield, so that the waiter does not run on the call stack of the fiber that releases the semaphore.
        start = () => resume(Effect.yieldNow)
        if (!waiting.has(waiter)) start()
      })
      return Effect.ensuring(restore(Effect.andThen(turn, effect)), leave)
    })

  return { run, hasWaiters: () => waiting.size > 0 }
}
