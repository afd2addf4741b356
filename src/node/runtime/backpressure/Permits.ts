/** Limits how many handlers of a node run at a time. Each running handler holds one permit. */
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Semaphore from "effect/Semaphore"
import { logEnd } from "../diagnostics/ConditionLog.ts"
import * as SetupLog from "../diagnostics/SetupLog.ts"

/** While this many handlers are running, the node starts no further handler. */
const maxConcurrentHandlers = 1024

/** How many handlers keep their permits while they wait during the initial sync. */
const maxKeptPermits = 16

/** The handlers are **stalled** if one of them cannot resume, and none has released a permit for this long. */
const stallMs = 5000

const stallWarning =
  `a handler has been unable to resume for ${stallMs / 1000} s, because ${maxConcurrentHandlers} other ` +
  "handlers are running, and none of them has ended. If they wait for a lock that this handler holds, the node is " +
  "deadlocked. Mark the wait for the lock with `Rpc.Waiting`, so that a waiting handler does not count as running"

/** The permits of one node. */
export interface Permits {
  readonly take: Effect.Effect<unknown>
  readonly release: Effect.Effect<unknown>
  /** Whether `take` would have to wait. */
  readonly areExhausted: () => boolean
  /**
   * Releases the caller's permit during a wait, because the node must keep reading to receive what the handler waits
   * for. Afterwards the handler needs a permit again.
   *
   * Suppose that the handler holds a lock, and the handlers that wait for the lock have taken all permits. A program
   * avoids that deadlock around its calls with `Rpc.Waiting`, but any read may wait for the initial sync. So during
   * that sync, the first few waiters keep their permits. After the sync, they pass these on to the other waiters. If
   * the handlers stall even so, the waiters resume beyond the limit.
   */
  readonly whileReleased: <A, E, R>(wait: Effect.Effect<A, E, R>) => Effect.Effect<A, E, R>
}

/** What a handler does after a wait, in order to have a permit again. */
type Resume = Effect.Effect<unknown>

/** Makes the permits of a node. `isSyncing` says whether the node is in its initial sync. */
export const make = (isSyncing: () => boolean): Permits => {
  const semaphore = Semaphore.makeUnsafe(maxConcurrentHandlers)
  let releaseCount = 0
  /** How many handlers hold a permit or wait for one. */
  let demand = 0
  /** How many handlers run beyond the limit. */
  let excess = 0
  const areExhausted = (): boolean => demand >= maxConcurrentHandlers
  const take = Effect.suspend(() => {
    demand++
    return semaphore.take(1)
  })
  const release = Effect.suspend((): Effect.Effect<unknown> => {
    demand--
    // A handler beyond the limit frees no permit, so a stall goes on.
    if (excess > 0) {
      excess--
      return Effect.void
    }
    releaseCount++
    return semaphore.release(1)
  })
  // A long queue of handlers that resume one after another is backpressure, and no stall.
  const awaitStall: Effect.Effect<void> = Effect.suspend(() => {
    const before = releaseCount
    return Effect.flatMap(Effect.sleep(stallMs), () => (releaseCount === before ? Effect.void : awaitStall))
  })
  let stall: "none" | "logged" | "over" = "none"
  const warnOfStall = Effect.flatMap(awaitStall, () => {
    if (stall === "none") stall = "logged"
    return SetupLog.warn(stallWarning)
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
  const takeOrExceed = Effect.raceFirst(
    take,
    Effect.map(awaitStall, () => excess++)
  )
  const resumeOr = (ifExhausted: Resume): Resume => Effect.suspend(() => (areExhausted() ? ifExhausted : take))
  let keptCount = 0
  const releaseKept = Effect.sync(() => keptCount--)
  const whileReleased: Permits["whileReleased"] = (wait) =>
    Effect.acquireUseRelease(
      Effect.suspend((): Effect.Effect<Resume> => {
        if (!isSyncing()) return Effect.as(release, resumeOr(takeOrWarn))
        if (keptCount === maxKeptPermits) return Effect.as(release, resumeOr(takeOrExceed))
        keptCount++
        return Effect.succeed(releaseKept)
      }),
      () => wait,
      (resume) => resume
    )
  return { take, release, areExhausted, whileReleased }
}
