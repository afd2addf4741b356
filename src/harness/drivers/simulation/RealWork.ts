/**
 * Ends a simulation in which a node waits for a promise or for real I/O. Virtual time would run ahead of that work, and
 * a correct node would be reported as too slow. Nor can the simulation wait for it: the work may never end, and the
 * order in which it ends would differ between runs.
 *
 * Node.js announces each promise, timer and I/O request to an async hook. A fiber waits for that work if it suspends in
 * the very operation that has started the work. A fiber that goes on, as after `console.log`, does not.
 *
 * A microtask, of `queueMicrotask` or `process.nextTick`, is no such work: it always runs before the next turn of the
 * event loop. So virtual time stops for that turn. But a microtask may start I/O or a timer, as it does for
 * `fs.createReadStream`, and that work counts as started by the fiber.
 */
import * as Context from "effect/Context"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Scheduler from "effect/Scheduler"
import type * as Scope from "effect/Scope"
import { findHost } from "../../../node/runtime/environment/Host.ts"
import { IsKilled } from "../../world/nodes/LayerNodes.ts"
import type { VirtualTime } from "../../world/time/VirtualTime.ts"

/** The type of the resource that Effect makes whenever a fiber suspends. It is not a part of Effect's API. */
export const SuspensionType = Context.Reference<string>("maelstrom-gossip/simulation/SuspensionType", {
  defaultValue: () => "effect/Fiber"
})

type OnResource = (id: number, type: string, triggerId: number) => void

/** Calls `init` with each new resource, until the returned function is called. A browser has no async hooks. */
const watchResources = (init: OnResource): (() => void) => {
  const host = findHost()
  // Node.js opens these streams at their first use. That use must not be a node's `console.log`, or it looks like I/O.
  void [host?.stdout, host?.stderr]
  const hook = host?.getBuiltinModule("node:async_hooks").createHook({ init })
  hook?.enable()
  return () => hook?.disable()
}

/** Whether a fiber that suspends makes resources of no other type. Otherwise every wait would look like real work. */
const recognizesSuspension = (suspensionType: string): boolean => {
  const types: Array<string> = []
  const stop = watchResources((_, type) => types.push(type))
  Effect.runFork(Effect.never).interruptUnsafe()
  stop()
  return types.every((type) => type === suspensionType)
}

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

type AnyFiber = Fiber.Fiber<unknown, unknown>

/** Makes a watch that lasts until the scope closes. */
export const make = Effect.fnUntraced(function* (time: VirtualTime): Effect.fn.Return<Watch, never, Scope.Scope> {
  const suspensionType = yield* SuspensionType
  const failure = yield* Deferred.make<never>()
  /** The fibers whose latest operation has started real work, each with the error whose stack shows where. */
  const suspects = new Map<AnyFiber, Error>()
  /** The pending microtasks by their resource id, each with the fiber whose latest operation made it. */
  const microtasks = new Map<number, AnyFiber>()
  const scheduler: Scheduler.Scheduler = {
    ...time.scheduler,
    // A fiber asks this before each of its operations.
    shouldYield: (fiber) => {
      if (suspects.size > 0) suspects.delete(fiber)
      if (microtasks.size > 0) for (const [id, owner] of microtasks) if (owner === fiber) microtasks.delete(id)
      return false
    }
  }

  const suspect = (fiber: AnyFiber, type: string): void => {
    suspects.set(fiber, errorOf(type))
    time.soon(() => {
      const error = suspects.get(fiber)
      suspects.delete(fiber)
      // No reply waits for the finalizer of a killed node.
      if (error === undefined || fiber.pollUnsafe() !== undefined || fiber.getRef(IsKilled)()) return
      Deferred.doneUnsafe(failure, Effect.die(error))
    })
  }
  const init: OnResource = (id, type, triggerId) => {
    const fiber = type === suspensionType ? undefined : (Fiber.getCurrent() ?? microtasks.get(triggerId))
    if (fiber?.getRef(Scheduler.Scheduler) !== scheduler || suspects.has(fiber)) return
    const isMicrotask = type === "TickObject" || type === "Microtask"
    if (isMicrotask) microtasks.set(id, fiber)
    // A promise that no fiber awaits may still complete a `Deferred`. So let it settle before virtual time advances.
    if (isMicrotask || type === "PROMISE") time.block(Effect.map(Effect.yieldNow, () => microtasks.clear()))
    // In vitest, `console.log` starts a promise in a microtask.
    if (!isMicrotask && (type !== "PROMISE" || fiber === Fiber.getCurrent())) suspect(fiber, type)
  }
  if (recognizesSuspension(suspensionType)) {
    yield* Effect.acquireRelease(
      Effect.sync(() => watchResources(init)),
      Effect.sync
    )
  }
  return { scheduler, failure: Deferred.await(failure) }
})
