/**
 * The queue in which batches (`POST /v1/keys`) wait for their turn to be parsed and written. It has no limit and no
 * deadline, so a client that waits gets its answer. Two rules keep an overloaded node doing useful work:
 *
 * - A waiting batch is dropped when its client gives up.
 * - The next turn then goes to the newest batch, because the oldest batch is probably about to time out too (adaptive
 *   LIFO). All other turns go to the oldest batch.
 */
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Latch from "effect/Latch"
import type * as Scope from "effect/Scope"
import { Unavailable } from "./Problems.ts"

/** The limit of concurrent batches. A few keep the node busy, and each needs a fiber for every put in flight. */
export const maxRunning = 4

/**
 * TCP does not say whether a client that has closed its side still wants its batch written. `nc -N` closes its side
 * right after the request, and so does a client that never reads the response. So only a later close is a timeout.
 */
const halfCloseGraceMs = 500

/** The minimum time between two warnings about dropped batches. */
const warningIntervalMs = 10_000

const dropped = new Unavailable({
  detail:
    "the client closed its side of the connection while its batch was queued; nothing was written, so send it again"
})

/** Fails when the client of a batch that has just been queued gives up. */
const failOnGiveUp = Effect.fnUntraced(function* (clientClosed: Deferred.Deferred<void>) {
  yield* Effect.sleep(halfCloseGraceMs)
  // If this process was busy or paused, an early close may still be unread. Yielding lets the event loop poll for I/O.
  yield* Effect.yieldNow
  if (yield* Deferred.isDone(clientClosed)) return yield* Effect.never
  yield* Deferred.await(clientClosed)
  return yield* dropped
})

/** Makes the function that reports a dropped batch. Each warning counts the batches since the previous warning. */
const makeDropLog: Effect.Effect<() => Effect.Effect<void>, never, Scope.Scope> = Effect.gen(function* () {
  const hasDrops = yield* Latch.make()
  let count = 0
  const advice = `a loader should keep at most ${maxRunning} batches in flight, and back off after a timeout`
  const warn = Effect.suspend(() => {
    const batches = count === 1 ? "1 queued batch whose client" : `${count} queued batches whose clients`
    count = 0
    hasDrops.closeUnsafe()
    return Effect.logWarning(`the http port has dropped ${batches} gave up: ${advice}`)
  })
  yield* hasDrops
    .whenOpen(warn)
    .pipe(Effect.andThen(Effect.sleep(warningIntervalMs)), Effect.forever, Effect.forkScoped)
  return () => {
    count++
    return Effect.asVoid(hasDrops.open)
  }
})

/** The queue of one server. */
export interface BatchQueue {
  /** Runs a batch in its turn, unless its client gives up before. A batch that has begun is not interrupted. */
  readonly run: <A, E, R>(
    clientClosed: Deferred.Deferred<void>,
    batch: Effect.Effect<A, E, R>
  ) => Effect.Effect<A, E | Unavailable, R>
}

/** Opens when a batch gets its turn. */
type Turn = Latch.Latch

/** Makes a queue, which logs its dropped batches until the scope closes. */
export const make: Effect.Effect<BatchQueue, never, Scope.Scope> = Effect.map(makeDropLog, (logDrop) => {
  /** Oldest first. A connection has at most one batch here, so the array is short enough to search. */
  const waiting: Array<Turn> = []
  let runningCount = 0
  let hasClientGivenUp = false
  let overtaken: Turn | undefined

  /**
   * Clients may give up before every turn, and a batch without a timeout would then starve. So a batch at the head of
   * the queue is overtaken only once.
   */
  const takeNext = (): Turn | undefined => {
    const takesNewest = hasClientGivenUp && waiting[0] !== overtaken
    hasClientGivenUp = false
    if (!takesNewest) return waiting.shift()
    overtaken = waiting[0]
    return waiting.pop()
  }

  const passTurn: Effect.Effect<unknown> = Effect.suspend(() => {
    const next = takeNext()
    if (next !== undefined) return next.open
    runningCount--
    return Effect.void
  })

  /** Takes a batch out of the queue, or passes its turn on if it has one. */
  const leave = (turn: Turn): Effect.Effect<unknown> =>
    Effect.suspend(() => {
      const index = waiting.indexOf(turn)
      if (index === -1) return passTurn
      waiting.splice(index, 1)
      return Effect.void
    })

  const onGiveUp = (): Effect.Effect<void> => {
    hasClientGivenUp = true
    return logDrop()
  }

  const run: BatchQueue["run"] = (clientClosed, batch) =>
    Effect.uninterruptibleMask((restore) => {
      if (runningCount < maxRunning) {
        runningCount++
        return Effect.ensuring(batch, passTurn)
      }
      const turn = Latch.makeUnsafe()
      waiting.push(turn)
      return restore(Effect.raceFirst(turn.await, failOnGiveUp(clientClosed))).pipe(
        Effect.tapError(onGiveUp),
        Effect.andThen(batch),
        Effect.ensuring(leave(turn))
      )
    })

  return { run }
})
