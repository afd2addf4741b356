/**
 * A weighted semaphore that serves in the order of arrival. At Effect's, a large taker may wait for ever behind small ones.
 */
import * as Effect from "effect/Effect"

/** Runs an effect once its weight fits beside those that are running. One that is heavier than the whole budget runs alone. */
export type Budget = <A, E, R>(weight: number, effect: Effect.Effect<A, E, R>) => Effect.Effect<A, E, R>

interface Taker {
  readonly weight: number
  readonly start: () => void
}

/** Makes a budget. */
export const make = (capacity: number): Budget => {
  const waiting = new Set<Taker>()
  let used = 0
  const fits = (weight: number): boolean => used === 0 || used + weight <= capacity

  const admit = (): void => {
    for (const taker of waiting) {
      if (!fits(taker.weight)) return
      waiting.delete(taker)
      used += taker.weight
      taker.start()
    }
  }

  return (weight, effect) =>
    Effect.uninterruptibleMask((restore) => {
      let start = (): void => undefined
      const taker: Taker = { weight, start: () => start() }
      const leave = Effect.sync(() => {
        if (!waiting.delete(taker)) used -= weight
        admit()
      })
      if (waiting.size === 0 && fits(weight)) {
        used += weight
        return Effect.ensuring(restore(effect), leave)
      }
      waiting.add(taker)
      const turn = Effect.callback<void>((resume) => {
        // Not in the stack of the one that leaves.
        start = () => resume(Effect.yieldNow)
        if (!waiting.has(taker)) start()
      })
      return Effect.ensuring(restore(Effect.andThen(turn, effect)), leave)
    })
}
