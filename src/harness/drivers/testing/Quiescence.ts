/**
 * Quiescence detection: waits until all fibers are blocked on time, on a message or on external input.
 *
 * It wraps the current scheduler, and counts the tasks that are scheduled but have not run yet. When the count is zero,
 * every fiber on this scheduler is blocked.
 */
import * as Effect from "effect/Effect"
import * as Scheduler from "effect/Scheduler"

/** A scheduler, and a way to wait until its fibers are quiescent. */
export interface Quiescence {
  readonly scheduler: Scheduler.Scheduler
  /**
   * Completes when all fibers on the scheduler are blocked. It does not wait for timers, promises or other real input.
   */
  readonly await: Effect.Effect<void>
}

/** Wraps the current scheduler. */
export const make: Effect.Effect<Quiescence> = Effect.map(Scheduler.Scheduler, (parent) => {
  let scheduled = 0
  let pending = 0
  let waiting: ReadonlyArray<() => void> = []
  const scheduler: Scheduler.Scheduler = {
    executionMode: parent.executionMode,
    shouldYield: (fiber) => parent.shouldYield(fiber),
    makeDispatcher: () => {
      const dispatcher = parent.makeDispatcher()
      return {
        scheduleTask: (task, priority) => {
          scheduled++
          pending++
          dispatcher.scheduleTask(() => {
            task()
            if (--pending > 0) return
            const resumed = waiting
            waiting = []
            for (const resume of resumed) resume()
          }, priority)
        },
        flush: () => dispatcher.flush()
      }
    }
  }
  const drained = Effect.callback<void>((resume) => {
    const done = () => resume(Effect.void)
    if (pending === 0) done()
    else waiting = [...waiting, done]
  })
  const outside = parent.makeDispatcher()
  const yieldToParent = Effect.callback<void>((resume) => outside.scheduleTask(() => resume(Effect.void), 0))
  // A fiber on another scheduler, such as the test's, may wake one of ours. So repeat until nothing new was scheduled.
  const settle = Effect.gen(function* () {
    for (let before = -1; before !== scheduled;) {
      yield* drained
      before = scheduled
      yield* yieldToParent
    }
  })
  return { scheduler, await: settle }
})
