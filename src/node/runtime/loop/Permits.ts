/** Limits how many handlers of a node run at a time. Each running handler holds one permit. */
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import { identity } from "effect/Function"
import * as Semaphore from "effect/Semaphore"
import { logEnd } from "../diagnostics/ConditionLog.ts"
import * as SetupLog from "../diagnostics/SetupLog.ts"

/** While this many handlers are running, the node starts no further handler. */
const maxConcurrentHandlers = 1024

/** How many permits are kept for the handlers that wait for the initial sync. The rest serve other requests. */
const maxReservedPermits = maxConcurrentHandlers / 2

/** The node warns if a handler cannot resume, and no handler has released a permit for this long. */
const stallMs = 5000

const stallWarning =
  `a handler has been unable to resume for ${stallMs / 1000} s, because ${maxConcurrentHandlers} other ` +
  "handlers are running, and none of them has ended. If they wait for a lock that this handler holds, the node is " +
  "deadlocked. Mark the wait for the lock with `Rpc.Waiting`, so that a waiting handler does not count as running"

/** Wraps a wait of a handler. */
type AroundWait = <A, E, R>(wait: Effect.Effect<A, E, R>) => Effect.Effect<A, E, R>

/** Like `Rpc.Waiting`, for the wait for the initial sync. In a handler, it is {@link Permits.whileReserved}. */
export const WaitingForSync = Context.Reference<AroundWait>("maelstrom-gossip/node/WaitingForSync", {
  defaultValue: () => identity
})

/** The permits of one node. */
export interface Permits {
  readonly take: Effect.Effect<unknown>
  readonly release: Effect.Effect<unknown>
  /** Whether `take` would have to wait. */
  readonly areExhausted: () => boolean
  /**
   * Releases the caller's permit during a wait, because the node must keep reading to receive what the handler waits
   * for. Afterwards the handler needs a permit again.
   */
  readonly whileReleased: AroundWait
  /**
   * Like `whileReleased`, but released permits first fill a reserve, from which only such waiters take, oldest first.
   * Suppose that a handler holds a lock while it waits. Without the reserve, the handlers that wait for the lock would
   * get all permits, and the holder could never resume.
   */
  readonly whileReserved: AroundWait
}

const between =
  (before: Effect.Effect<unknown>, after: Effect.Effect<unknown>): AroundWait =>
  (wait) =>
    Effect.acquireUseRelease(
      before,
      () => wait,
      () => after
    )

/** Makes the permits of a node. */
export const make: Effect.Effect<Permits> = Effect.map(Semaphore.make(maxConcurrentHandlers), (semaphore) => {
  let releaseCount = 0
  /** How many permits are taken or asked for. The permits in the reserve count as taken. */
  let demand = 0
  const reserve = Semaphore.makeUnsafe(0)
  let reservedCount = 0
  /** How many handlers wait for the initial sync, or for a permit after it. */
  let waiterCount = 0
  const take = Effect.suspend(() => {
    demand++
    return semaphore.take(1)
  })
  const release = Effect.suspend(() => {
    releaseCount++
    if (reservedCount < Math.min(waiterCount, maxReservedPermits)) {
      reservedCount++
      return reserve.release(1)
    }
    demand--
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
  const withWatchdog = (wait: Effect.Effect<unknown>): Effect.Effect<unknown> =>
    Effect.flatMap(Effect.forkChild(warnOfStall), (watchdog) =>
      wait.pipe(Effect.andThen(Fiber.interrupt(watchdog)), Effect.andThen(endStall))
    )
  const areExhausted = (): boolean => demand >= maxConcurrentHandlers
  const resume = Effect.suspend(() => (areExhausted() ? withWatchdog(take) : take))
  const takeReserved = Effect.map(reserve.take(1), () => reservedCount--)
  const beginWait = Effect.suspend(() => {
    waiterCount++
    return release
  })
  const endWait = Effect.suspend(() => {
    if (reservedCount > 0) return takeReserved
    return areExhausted() ? withWatchdog(takeReserved) : take
  }).pipe(Effect.map(() => waiterCount--))
  return {
    take,
    release,
    areExhausted,
    whileReleased: between(release, resume),
    whileReserved: between(beginWait, endWait)
  }
})
