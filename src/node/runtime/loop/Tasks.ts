/** Runs handlers concurrently with the node's loop: a bounded number at a time, each until its reply deadline. */
import * as Cause from "effect/Cause"
import * as Deferred from "effect/Deferred"
import * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as FiberSet from "effect/FiberSet"
import * as Predicate from "effect/Predicate"
import * as Ref from "effect/Ref"
import * as Result from "effect/Result"
import type * as Scope from "effect/Scope"
import { ErrorCode } from "../../protocol/Message.ts"
import { Defect } from "../diagnostics/Defect.ts"
import { RequestError } from "../contract/RequestError.ts"
import * as Rpc from "./Rpc.ts"
import * as Lifecycle from "../setup/Lifecycle.ts"
import { NodeState } from "../step/State.ts"
import type { Done } from "../step/Step.ts"
import * as Backlog from "../backpressure/Backlog.ts"
import { OnHandler } from "../step/Observer.ts"
import * as Permits from "../backpressure/Permits.ts"
import type { Stepper } from "./Stepper.ts"
import type { Task } from "../step/Turn.ts"

/** The fibers that run concurrently with a node's loop. */
export interface Tasks {
  /** Starts a fiber that the node waits for when its input ends. */
  readonly fork: <A>(effect: Effect.Effect<A>) => Effect.Effect<Fiber.Fiber<A>>
  /** Starts a fiber that the node interrupts when it ends. */
  readonly forkUnawaited: Tasks["fork"]
  /** Starts a handler once it has a permit. Returns when the node may read on. */
  readonly start: (task: Task) => Effect.Effect<unknown>
  /** Waits until no handler runs, including handlers past their deadline. */
  readonly awaitHandlers: Effect.Effect<void>
  /** Waits for the handlers and for all fibers of `fork`. */
  readonly awaitEmpty: Effect.Effect<void>
}

/** Whether a thrown value has an error code, as every `Refusal` does. */
const hasErrorCode = (thrown: unknown): boolean =>
  Predicate.hasProperty(thrown, "code") && Predicate.isNumber(thrown.code)

/**
 * A handler that dies, or interrupts itself, is a defect. Only a `RequestError`, as under `orDie`, keeps its code.
 *
 * If a handler refuses a request and its finalizer then throws, Effect makes a `Die` of each. The defect to log is the
 * finalizer's exception, and not the refusal that comes first.
 */
const failureOf = ({ received }: Task, cause: Cause.Cause<RequestError>): RequestError | Defect => {
  const dies = cause.reasons.filter(Cause.isDieReason).filter(({ defect }) => !(defect instanceof RequestError))
  const die = dies.find(({ defect }) => !hasErrorCode(defect)) ?? dies.at(-1)
  const thrown = die === undefined ? Cause.squash(cause) : die.defect
  return thrown instanceof RequestError ? thrown : new Defect(`handler of ${received.message.type}`, thrown)
}

/** Makes the tasks of a node. `dispatch` gets the result of each handler, and any defect after its deadline. */
export const make = Effect.fnUntraced(function* (
  { nowMs, supervise }: Pick<Stepper, "nowMs" | "supervise">,
  latestReply: Duration.Duration,
  dispatch: (input: Done | Defect) => Effect.Effect<void>
): Effect.fn.Return<Tasks, never, NodeState | Scope.Scope> {
  // The handlers are a subset of `fibers`. Finalizers run in reverse order, so `fibers` is closed first, and an
  // interrupted handler can fork nothing.
  const handlers = yield* FiberSet.make()
  const fibers = yield* FiberSet.make()
  const unawaited = yield* FiberSet.make()
  // When a node is killed, its fibers are interrupted one by one. A handler that waits for an already interrupted fiber
  // then fails too. `isClosed` keeps that failure from being reported as a defect.
  let isClosed = false
  yield* Effect.addFinalizer(() => Effect.sync(() => void (isClosed = true)))
  const state = yield* NodeState
  const isSyncing = (): boolean => Ref.getUnsafe(state).availability?.isInitialSyncDone === false
  const permits = Permits.make(isSyncing)
  const fork = <A>(effect: Effect.Effect<A>) => FiberSet.run(fibers, effect, { startImmediately: true })
  const forkUnawaited = <A>(effect: Effect.Effect<A>) => FiberSet.run(unawaited, effect, { startImmediately: true })
  const onHandler = yield* OnHandler
  const forkHandler = <A>(effect: Effect.Effect<A>) =>
    Effect.tap(fork(effect), (fiber) => {
      onHandler(fiber)
      return FiberSet.add(handlers, fiber)
    })
  const report = (input: Done | Defect): Effect.Effect<void> => (isClosed ? Effect.void : dispatch(input))

  /** A forked fiber may outlive its handler. There is then no permit that its waits could release. */
  const waitingIn =
    (handler: Fiber.Fiber<unknown, unknown>): Permits.Permits["whileReleased"] =>
    (wait) =>
      handler.pollUnsafe() === undefined ? permits.whileReleased(wait) : wait

  const run = (task: Task) =>
    Effect.withFiber((handler) => Effect.provideService(task.effect, Rpc.Waiting, waitingIn(handler))).pipe(
      Effect.catchCause((cause) => Effect.fail(failureOf(task, cause))),
      Effect.result
    )

  /** A handler may still die after its deadline, for example in a finalizer. */
  const reportLateDefect = (task: Task, handler: Fiber.Fiber<unknown>): Effect.Effect<unknown> =>
    Effect.catchCauseIf(Fiber.join(handler), Cause.hasDies, (cause) => {
      const failure = failureOf(task, cause)
      return failure._tag === "Defect" ? report(failure) : Effect.void
    })

  /**
   * Runs a handler until its reply deadline. At the deadline the handler is interrupted, and the timeout error is sent
   * without waiting for the handler to end.
   */
  const runUntil = (task: Task, deadlineMs: number) =>
    Effect.flatMap(forkHandler(run(task)), (fiber) =>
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

  const handle = (task: Task) => {
    const { replyBy } = task.received
    return (replyBy === undefined ? run(task) : runUntil(task, replyBy)).pipe(
      Effect.flatMap((result) => report({ _tag: "Done", task, result })),
      Effect.ensuring(permits.release),
      supervise
    )
  }
  const refuse = (task: Task, error: RequestError) => report({ _tag: "Done", task, result: Result.fail(error) })
  const stopping = (yield* Lifecycle.Current)?.stopping ?? Deferred.makeUnsafe<void>()
  const start = Backlog.make(permits, isSyncing, stopping, forkHandler, { handle, refuse })

  return {
    fork,
    forkUnawaited,
    start,
    awaitHandlers: FiberSet.awaitEmpty(handlers),
    awaitEmpty: FiberSet.awaitEmpty(fibers)
  }
})
