/**
 * Ends a simulation in which a node waits for a promise or for real I/O. Virtual time would run ahead of that work, and
 * a correct node would be reported as too slow. Nor can the simulation wait for it: the work may never end, and the
 * order in which it ends would differ between runs.
 *
 * Node.js announces each promise, timer and I/O request to an async hook. A fiber waits for that work if it suspends in
 * the very operation that has started the work. A fiber that goes on, as after `console.log`, does not.
 */
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Scheduler from "effect/Scheduler"
import type * as Scope from "effect/Scope"
import { findHost } from "../../../node/runtime/environment/Host.ts"
import type { VirtualTime } from "../../world/time/VirtualTime.ts"

/** The type of the resource that Effect makes whenever a fiber suspends, whatever the fiber waits for. */
const suspension = "effect/Fiber"

const errorOf = (type: string): Error =>
  new Error(
    `a node waits for ${type === "PROMISE" ? "a promise" : `real I/O or a real timer (${type})`}, but a simulation ` +
      "runs in virtual time, and cannot wait for a promise or for real I/O. Put that work behind a service, and give " +
      "the simulation a version that uses Effect.succeed or Effect.sleep"
  )

/** Watches the fibers that run on its scheduler. */
export interface Watch {
  readonly scheduler: Scheduler.Scheduler
  /** Dies when one of these fibers waits for real work. */
  readonly failure: Effect.Effect<never>
}

/** Makes a watch that lasts until the scope closes. */
export const make = Effect.fnUntraced(function* (time: VirtualTime): Effect.fn.Return<Watch, never, Scope.Scope> {
  const failure = yield* Deferred.make<never>()
  /** The fibers whose latest operation has started real work, each with the error whose stack shows where. */
  const suspects = new Map<Fiber.Fiber<unknown, unknown>, Error>()
  const scheduler: Scheduler.Scheduler = {
    ...time.scheduler,
    // A fiber asks this before each of its operations.
    shouldYield: (fiber) => {
      if (suspects.size > 0) suspects.delete(fiber)
      return false
    }
  }
  const init = (_: number, type: string): void => {
    const fiber = type === suspension ? undefined : Fiber.getCurrent()
    if (fiber?.getRef(Scheduler.Scheduler) !== scheduler || suspects.has(fiber)) return
    suspects.set(fiber, errorOf(type))
    // A promise that no fiber awaits may still complete a `Deferred`. So let it settle before virtual time advances.
    if (type === "PROMISE") time.block(Effect.yieldNow)
    time.soon(() => {
      const error = suspects.get(fiber)
      suspects.delete(fiber)
      if (error !== undefined && fiber.pollUnsafe() === undefined) Deferred.doneUnsafe(failure, Effect.die(error))
    })
  }
  // A browser has no async hooks, and so no such check.
  const hook = findHost()?.getBuiltinModule("node:async_hooks").createHook({ init })
  yield* Effect.acquireRelease(
    Effect.sync(() => hook?.enable()),
    () => Effect.sync(() => hook?.disable())
  )
  return { scheduler, failure: Deferred.await(failure) }
})
