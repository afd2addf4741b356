/**
 * Following a cluster by long polling.
 */
import * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import * as ConditionLog from "../../node/runtime/diagnostics/ConditionLog.ts"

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

/**
 * Restarts a stream whenever it ends or fails. Each reason for a failure is logged once, until the stream's next
 * element logs the end of the failure.
 */
export const forever = <A>(stream: Stream.Stream<A, { readonly message: string }>): Stream.Stream<A> => {
  const log = ConditionLog.make()
  const onFailure = (message: string) =>
    Effect.andThen(log.warn(message, { oncePer: message }), Effect.sleep(pollInterval))
  return stream.pipe(
    Stream.tap(() => log.end("the watch has resumed")),
    Stream.catch(({ message }) => Stream.fromEffectDrain(onFailure(message))),
    Stream.forever
  )
}
