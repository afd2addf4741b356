/**
 * Connects to whichever server answers first. Each server has its own retry loop, so a server that hangs does not block
 * the others.
 */
import * as Effect from "effect/Effect"
import * as Latch from "effect/Latch"
import * as Schedule from "effect/Schedule"

/** Exponential backoff with jitter: 50 ms at first, and never more than 480 ms. */
const backoff = Schedule.jittered(Schedule.min([Schedule.exponential("50 millis"), Schedule.spaced("400 millis")]))

/**
 * How long after dialling one server the next server is dialled, unless the first attempt fails sooner (as in Happy
 * Eyeballs, RFC 8305).
 */
const headStart = "250 millis"

/**
 * Retries `attempt` for each server until one attempt succeeds, and then interrupts the others. The servers are started
 * in the given order.
 */
export const dial = <Server, A, E, R>(
  servers: ReadonlyArray<Server>,
  attempt: (server: Server) => Effect.Effect<A, E, R>
): Effect.Effect<A, never, R> =>
  Effect.suspend(() => {
    const turns = servers.map((server, index) => ({ server, mayStart: Latch.makeUnsafe(index === 0) }))
    return Effect.raceAll(
      turns.map(
        Effect.fnUntraced(function* ({ mayStart, server }, index) {
          const startNext = turns[index + 1]?.mayStart.open ?? Effect.void
          yield* mayStart.await
          yield* Effect.forkChild(Effect.delay(startNext, headStart))
          return yield* attempt(server).pipe(
            Effect.tapError(() => startNext),
            Effect.retry(backoff),
            Effect.orDie
          )
        })
      )
    )
  })
