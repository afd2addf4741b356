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
import type { Exchange } from "./Connections.ts"
import { Unavailable } from "./Problems.ts"

/** The limit of concurrent batches. A few keep the node busy, and more would keep other clients waiting. */
export const maxRunning = 4

/**
 * TCP does not say whether a client that has closed its side still wants its batch written. `nc -N` closes its side
 * right after the request, and so does a client that never reads the response. So a close counts as giving up only
 * after the batch has been queued for this long.
 */
const halfCloseGraceMs = 500

/** The minimum time between two warnings about dropped batches. */
const warningIntervalMs = 10_000

const dropped = new Unavailable({
  detail:
    "the client closed its side of the connection while its batch was queued; nothing was written, so send it again"
})

/** A shutdown leaves no time to give each queued batch its turn. So the queue refuses them all at once, unparsed. */
const shuttingDown = new Unavailable({ detail: "this node is shutting down; nothing was written, so ask another one" })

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
  /**
   * Runs a batch in its turn, unless its client gives up or the server shuts down before. A batch that has begun is not
   * interrupted.
   */
  readonly run: <A, E, R>(
    exchange: Pick<Exchange, "clientClosed" | "serverClosing">,
    batch: Effect.Effect<A, E, R>
  ) => Effect.Effect<A, E | Unavailable, R>
}

interface Waiter {
  /** Opens when the batch gets its turn. */
  readonly turn: Latch.Latch
  readonly clientClosed: Deferred.Deferred<void>
}

/** Makes a queue, which logs its dropped batches until the scope closes. */
export const make: Effect.Effect<BatchQueue, never, Scope.Scope> = Effect.map(makeDropLog, (logDrop) => {
  /** Oldest first. A connection has at most one batch here, so the array is short enough to search. */
  const waiting: Array<Waiter> = []
  let runningCount = 0
  let hasClientGivenUp = false
  /**
   * The batch that was last overtaken at the head of the queue. It is not overtaken again. Otherwise it could starve,
   * because other clients may give up before every turn.
   */
  let overtaken: Waiter | undefined

  const takeNext = (): Waiter | undefined => {
    const takesNewest = hasClientGivenUp && waiting[0] !== overtaken
    hasClientGivenUp = false
    // Never promote a batch whose client has closed its side early: that client may have older batches in the queue.
    // Batches on open connections can still overtake such a batch.
    const index = takesNewest ? waiting.findLastIndex(({ clientClosed }) => !Deferred.isDoneUnsafe(clientClosed)) : 0
    if (index <= 0) return waiting.shift()
    overtaken = waiting[0]
    return waiting.splice(index, 1)[0]
  }

  const passTurn: Effect.Effect<unknown> = Effect.suspend(() => {
    const next = takeNext()
    if (next !== undefined) return next.turn.open
    runningCount--
    return Effect.void
  })

  /** Takes a batch out of the queue, or passes its turn on if it has one. */
  const leave = (waiter: Waiter): Effect.Effect<unknown> =>
    Effect.suspend(() => {
      const index = waiting.indexOf(waiter)
      if (index === -1) return passTurn
      waiting.splice(index, 1)
      return Effect.void
    })

  const onGiveUp = (): Effect.Effect<void> => {
    hasClientGivenUp = true
    return logDrop()
  }

  const run: BatchQueue["run"] = ({ clientClosed, serverClosing }, batch) =>
    Effect.uninterruptibleMask((restore) => {
      if (runningCount < maxRunning) {
        runningCount++
        return Effect.ensuring(batch, passTurn)
      }
      const waiter: Waiter = { turn: Latch.makeUnsafe(), clientClosed }
      waiting.push(waiter)
      const awaitTurn = Effect.raceAllFirst([
        waiter.turn.await,
        Effect.tapError(failOnGiveUp(clientClosed), onGiveUp),
        Effect.andThen(Deferred.await(serverClosing), Effect.fail(shuttingDown))
      ])
      return restore(awaitTurn).pipe(Effect.andThen(batch), Effect.ensuring(leave(waiter)))
    })

  return { run }
})
