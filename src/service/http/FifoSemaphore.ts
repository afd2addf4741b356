/**
 * A weighted semaphore that serves in the order of arrival. At Effect's, a large waiter may wait for ever behind small
 * ones.
 */
import * as Effect from "effect/Effect"

/** A semaphore. */
export interface FifoSemaphore {
  /**
   * Runs an effect once its weight fits beside those that are running. One that is heavier than the whole capacity runs
   * alone.
   */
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
        // Not in the stack of the one that leaves.
        start = () => resume(Effect.yieldNow)
        if (!waiting.has(waiter)) start()
      })
      return Effect.ensuring(restore(Effect.andThen(turn, effect)), leave)
    })

  return { run, hasWaiters: () => waiting.size > 0 }
}
