/** An open-loop load. */
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import { nowMs } from "./Clock.ts"
import { indices } from "./Processes.ts"

/** Starts an action on a fixed schedule, whether earlier ones have ended or not. */
export const paced = Effect.fnUntraced(function* <A, E>(
  perSecond: number,
  seconds: number,
  action: Effect.Effect<A, E>
) {
  const startMs = nowMs()
  const fibers: Array<Fiber.Fiber<A, E>> = []
  for (const index of indices(Math.ceil(perSecond * seconds))) {
    const waitMs = startMs + (1000 * index) / perSecond - nowMs()
    if (waitMs > 0) yield* Effect.sleep(waitMs)
    fibers.push(yield* Effect.forkChild(action, { startImmediately: true }))
  }
  return yield* Fiber.joinAll(fibers)
})
