/**
 * Batches concurrent local events, such as the writes of HTTP clients. Those that come in one turn of the event loop share a step, a journal
 * record and a fiber, at the end of that turn. No event waits for others to come.
 */
import * as Context from "effect/Context"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import type { LocalEvent, LocalEvents } from "../step/Step.ts"
import type { Tasks } from "./Tasks.ts"

/**
 * Whether a fiber's requests to components are batched. Otherwise each is handled in the call, so that a read sees a write that its program
 * has begun but not awaited.
 */
export const SharesSteps = Context.Reference<boolean>("maelstrom-gossip/node/SharesSteps", {
  defaultValue: () => false
})

/** Bounds the time of a step. */
const maxEvents = 64

interface Waiting {
  readonly events: Array<LocalEvent>
  readonly applied: Deferred.Deferred<void>
}

/** Makes the function that adds an event to the next batch, and waits until `dispatch` is done with that. */
export const make = (
  { fork }: Tasks,
  dispatch: (batch: LocalEvents) => Effect.Effect<void>
): ((event: LocalEvent) => Effect.Effect<void>) => {
  /** The oldest first. There is one fiber for each, but fibers may start in another order, so each takes the oldest. */
  const batches: Array<Waiting> = []

  const forkDispatch = Effect.suspend(() => {
    let taken: Waiting | undefined
    const run = Effect.flatMap(Effect.yieldNow, () => {
      taken = batches.shift()
      return dispatch({ _tag: "OwnBatch", events: taken?.events ?? [] })
    })
    // An observer, because the fiber does not even start if the node has ended.
    return Effect.map(fork(run), (fiber) =>
      fiber.addObserver((exit) => {
        const batch = taken ?? batches.shift()
        if (batch !== undefined) Deferred.doneUnsafe(batch.applied, exit)
      })
    )
  })

  return (event) =>
    Effect.uninterruptibleMask((restore) => {
      const last = batches.at(-1)
      if (last !== undefined && last.events.length < maxEvents) {
        last.events.push(event)
        return restore(Deferred.await(last.applied))
      }
      const applied = Deferred.makeUnsafe<void>()
      batches.push({ events: [event], applied })
      return Effect.andThen(forkDispatch, restore(Deferred.await(applied)))
    })
}
