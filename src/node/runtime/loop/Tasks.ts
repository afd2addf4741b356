/** Runs handlers concurrently with the node's loop: a bounded number at a time, each until its reply deadline. */
import * as Cause from "effect/Cause"
import * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as FiberSet from "effect/FiberSet"
import * as Result from "effect/Result"
import type * as Scope from "effect/Scope"
import * as Semaphore from "effect/Semaphore"
import { ErrorCode } from "../../protocol/Message.ts"
import { Defect } from "../step/Defect.ts"
import { RequestError } from "../parts/RequestError.ts"
import * as Rpc from "../parts/Rpc.ts"
import type { Done } from "../step/Step.ts"
import type { Stepper } from "./Stepper.ts"
import type { Task } from "../step/Turn.ts"

/**
 * While this many handlers are running, the node starts no further handler and stops reading its input (backpressure).
 */
const maxConcurrentHandlers = 1024

/** The fibers that run concurrently with a node's loop. */
export interface Tasks {
  /** Starts a fiber that the node waits for when its input ends. */
  readonly fork: <A>(effect: Effect.Effect<A>) => Effect.Effect<Fiber.Fiber<A>>
  /** Waits for a permit, then starts a handler. */
  readonly start: (task: Task) => Effect.Effect<unknown>
  readonly awaitEmpty: Effect.Effect<void>
}

/** A handler that dies, or interrupts itself, is a defect. */
const failureOf = ({ received }: Task, cause: Cause.Cause<RequestError>): RequestError | Defect => {
  const thrown = Cause.squash(cause)
  return thrown instanceof RequestError ? thrown : new Defect(`handler of ${received.message.type}`, thrown)
}

/** Makes the tasks of a node. `dispatch` gets the result of each handler, and any defect after its deadline. */
export const make = Effect.fnUntraced(function* (
  { nowMs, supervise }: Pick<Stepper, "nowMs" | "supervise">,
  latestReply: Duration.Duration,
  dispatch: (input: Done | Defect) => Effect.Effect<void>
): Effect.fn.Return<Tasks, never, Scope.Scope> {
  const fibers = yield* FiberSet.make()
  // When a node is killed, its fibers are interrupted one by one. A handler that waits for an already interrupted fiber
  // then fails too. `isClosed` keeps that failure from being reported as a defect.
  let isClosed = false
  yield* Effect.addFinalizer(() => Effect.sync(() => void (isClosed = true)))
  const permits = yield* Semaphore.make(maxConcurrentHandlers)
  const fork = <A>(effect: Effect.Effect<A>) => FiberSet.run(fibers, effect, { startImmediately: true })
  const report = (input: Done | Defect): Effect.Effect<void> => (isClosed ? Effect.void : dispatch(input))

  /**
   * A waiting handler releases its permit, because the node must keep reading to receive what the handler waits for.
   */
  const withoutPermit = <A, E, R>(wait: Effect.Effect<A, E, R>) =>
    Effect.acquireUseRelease(
      permits.release(1),
      () => wait,
      () => permits.take(1)
    )

  const run = (task: Task) =>
    task.effect.pipe(
      Effect.provideService(Rpc.Waiting, withoutPermit),
      Effect.catchCause((cause) => Effect.fail(failureOf(task, cause))),
      Effect.result
    )

  /** A handler may still die after its deadline, for example in a finalizer. */
  const reportLateDefect = (task: Task, handler: Fiber.Fiber<unknown>): Effect.Effect<unknown> =>
    Effect.catchDefect(Fiber.join(handler), (thrown) => {
      const failure = failureOf(task, Cause.die(thrown))
      return failure._tag === "Defect" ? report(failure) : Effect.void
    })

  /**
   * Runs a handler until its reply deadline. At the deadline the handler is interrupted, and the timeout error is sent
   * without waiting for the handler to end.
   */
  const runUntil = (task: Task, deadlineMs: number) =>
    Effect.flatMap(fork(run(task)), (fiber) =>
      Effect.timeoutOrElse(Fiber.join(fiber), {
        duration: Math.max(0, deadlineMs - nowMs()),
        orElse: () => {
          fiber.interruptUnsafe()
          const text = `${task.received.message.type}: no answer within ${Duration.format(latestReply)}`
          return Effect.as(
            fork(supervise(reportLateDefect(task, fiber))),
            Result.fail(new RequestError({ code: ErrorCode.timeout, text }))
          )
        }
      })
    )

  const start = (task: Task) => {
    const { replyBy } = task.received
    const handled = (replyBy === undefined ? run(task) : runUntil(task, replyBy)).pipe(
      Effect.flatMap((result) => report({ _tag: "Done", task, result })),
      Effect.ensuring(permits.release(1))
    )
    return Effect.andThen(permits.take(1), fork(supervise(handled)))
  }

  return { fork, start, awaitEmpty: FiberSet.awaitEmpty(fibers) }
})
