/**
 * Batches the local events of a service, such as the writes of its HTTP clients. Those that come in one turn of the event loop share a
 * step, a journal record and a fiber. None waits for a later turn.
 */
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import type { Batch, Own } from "./Step.ts"
import type { Tasks } from "./Tasks.ts"

/** Bounds the time of a step, and the size of its record. */
const maxEvents = 64

interface OpenBatch {
  readonly events: Array<Own>
  readonly applied: Deferred.Deferred<void>
}

/** Makes the function that adds an event to the next batch, and waits until `dispatch` is done with that. */
export const make = (
  { fork }: Tasks,
  dispatch: (batch: Batch) => Effect.Effect<void>
): ((event: Own) => Effect.Effect<void>) => {
  let open: OpenBatch | undefined

  const start = (batch: OpenBatch): Effect.Effect<unknown> => {
    const run = Effect.flatMap(Effect.yieldNow, () => {
      if (open === batch) open = undefined
      return dispatch({ _tag: "Batch", events: batch.events })
    })
    // An observer, because the fiber does not even start if the node has ended.
    return Effect.map(fork(run), (fiber) => fiber.addObserver((exit) => Deferred.doneUnsafe(batch.applied, exit)))
  }

  return (event) =>
    Effect.uninterruptibleMask((restore) => {
      if (open !== undefined && open.events.length < maxEvents) {
        open.events.push(event)
        return restore(Deferred.await(open.applied))
      }
      open = { events: [event], applied: Deferred.makeUnsafe() }
      return Effect.andThen(start(open), restore(Deferred.await(open.applied)))
    })
}
