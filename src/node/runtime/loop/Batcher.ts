/**
 * Batches concurrent local events, such as the writes of HTTP clients. Events that arrive in the same turn of the event
 * loop are handled together at the end of that turn, with one step, one journal record and one fiber. A batch never
 * waits longer than that for more events.
 */
import * as Context from "effect/Context"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import type { LocalEvent, LocalEvents } from "../step/Step.ts"
import type { Tasks } from "./Tasks.ts"

/**
 * Whether a fiber's requests to components are batched. Default: false. Each request is then handled as soon as it is
 * made, so that a read sees a write that the same program has started but not awaited.
 */
export const SharesSteps = Context.Reference<boolean>("maelstrom-gossip/node/SharesSteps", {
  defaultValue: () => false
})

/** The maximum size of a batch. It limits how long one step takes. */
const maxEvents = 64

interface Waiting {
  readonly events: Array<LocalEvent>
  readonly applied: Deferred.Deferred<void>
}

/** Makes the function that adds an event to the next batch, and waits until `dispatch` has finished that batch. */
export const make = (
  { fork }: Tasks,
  dispatch: (batch: LocalEvents) => Effect.Effect<void>
): ((event: LocalEvent) => Effect.Effect<void>) => {
  /**
   * The waiting batches, oldest first. One fiber is forked for each batch, but the fibers may start in a different
   * order. So each fiber takes the oldest batch, which keeps the events in order.
   */
  const batches: Array<Waiting> = []

  const forkDispatch = Effect.suspend(() => {
    let taken: Waiting | undefined
    const run = Effect.flatMap(Effect.yieldNow, () => {
      taken = batches.shift()
      return dispatch({ _tag: "LocalEvents", events: taken?.events ?? [] })
    })
    // An observer of the fiber releases the batch's callers. Code inside the fiber could not do that reliably, because
    // the fiber never starts if the node has ended.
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
