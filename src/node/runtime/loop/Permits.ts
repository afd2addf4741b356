/** Limits how many handlers of a node run at a time. Each running handler holds one permit. */
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Semaphore from "effect/Semaphore"
import { logEnd } from "../diagnostics/ConditionLog.ts"
import * as SetupLog from "../diagnostics/SetupLog.ts"

/**
 * While this many handlers are running, the node starts no further handler and stops reading its input (backpressure).
 */
const maxConcurrentHandlers = 1024

/** The node warns if a handler cannot resume, and no handler has released a permit for this long. */
const stallMs = 5000

const stallWarning =
  `a handler has been unable to resume for ${stallMs / 1000} s, because ${maxConcurrentHandlers} other ` +
  "handlers are running, and none of them has ended. If they wait for a lock that this handler holds, the node is " +
  "deadlocked. Mark the wait for the lock with `Rpc.Waiting`, so that a waiting handler does not count as running"

/** The permits of one node. */
export interface Permits {
  readonly take: Effect.Effect<unknown>
  readonly release: Effect.Effect<unknown>
  /**
   * Releases the caller's permit during a wait, because the node must keep reading to receive what the handler waits
   * for. Afterwards the handler needs a permit again.
   */
  readonly whileReleased: <A, E, R>(wait: Effect.Effect<A, E, R>) => Effect.Effect<A, E, R>
}

/** Makes the permits of a node. */
export const make: Effect.Effect<Permits> = Effect.map(Semaphore.make(maxConcurrentHandlers), (semaphore) => {
  let releaseCount = 0
  /** How many handlers hold a permit or wait for one. */
  let demand = 0
  const take = Effect.suspend(() => {
    demand++
    return semaphore.take(1)
  })
  const release = Effect.suspend(() => {
    demand--
    releaseCount++
    return semaphore.release(1)
  })
  let stall: "none" | "logged" | "over" = "none"
  // A long queue of handlers that resume one after another is backpressure, and no stall.
  const warnOfStall: Effect.Effect<void> = Effect.suspend(() => {
    const before = releaseCount
    return Effect.flatMap(Effect.sleep(stallMs), () => {
      if (releaseCount !== before) return warnOfStall
      if (stall === "none") stall = "logged"
      return SetupLog.warn(stallWarning)
    })
  })
  // The warning is logged only once, and so is its end.
  const endStall = Effect.suspend(() => {
    if (stall !== "logged") return Effect.void
    stall = "over"
    return logEnd("the handlers that had to wait are resuming")
  })
  const takeOrWarn = Effect.flatMap(Effect.forkChild(warnOfStall), (watchdog) =>
    take.pipe(Effect.andThen(Fiber.interrupt(watchdog)), Effect.andThen(endStall))
  )
  const resume = Effect.suspend((): Effect.Effect<unknown> => (demand < maxConcurrentHandlers ? take : takeOrWarn))
  return {
    take,
    release,
    whileReleased: (wait) =>
      Effect.acquireUseRelease(
        release,
        () => wait,
        () => resume
      )
  }
})
