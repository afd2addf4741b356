/**
 * Following a cluster by long polling.
 */
import * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"

/** How long a node holds a request while it has nothing new. It is well below the timeout of a request. */
export const waitMs = 3000

/** The pause before the next request to a node that does not hold requests, or after a failure. */
export const pollInterval = "200 millis"

/** Pauses after an empty reply that came early, because the node has too many watchers or is shutting down. */
export const paced = Effect.fnUntraced(function* <A, E>(poll: Effect.Effect<A, E>, isEmpty: (reply: A) => boolean) {
  const [elapsed, reply] = yield* Effect.timed(poll)
  if (isEmpty(reply) && Duration.toMillis(elapsed) < waitMs / 2) yield* Effect.sleep(pollInterval)
  return reply
})

/** Restarts a stream whenever it ends or fails. A failure is logged, unless it repeats the last one. */
export const forever = <A>(stream: Stream.Stream<A, { readonly message: string }>): Stream.Stream<A> => {
  let lastWarning: string | undefined
  const warn = ({ message }: { readonly message: string }) => {
    const isRepeat = message === lastWarning
    lastWarning = message
    return isRepeat ? Effect.void : Effect.logWarning(message)
  }
  return stream.pipe(
    Stream.tap(() => Effect.sync(() => (lastWarning = undefined))),
    Stream.catch((error) => Stream.fromEffectDrain(Effect.andThen(warn(error), Effect.sleep(pollInterval)))),
    Stream.forever
  )
}
