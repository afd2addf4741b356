/**
 * Drives a run in virtual time, on any backend whose nodes follow that time. The run advances only when the caller
 * advances it.
 */
import * as Clock from "effect/Clock"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Scheduler from "effect/Scheduler"
import type { NodeId } from "../../node/protocol/Message.ts"
import * as SetupLog from "../../node/runtime/diagnostics/SetupLog.ts"
import type { Fault, History, Operation } from "../history/History.ts"
import type { InvalidOptions } from "../world/ClusterError.ts"
import { rethrowDefect } from "../world/nodes/Teardown.ts"
import { VirtualTime } from "../world/time/VirtualTime.ts"
import * as Driver from "./Driver.ts"
import * as Validation from "./Validation.ts"

/**
 * A run under manual control. All times are in ms since the start of the workload.
 *
 * @category models
 * @since 0.2.0
 */
export interface Run<Op extends Operation, E> {
  readonly nodes: ReadonlyArray<NodeId>
  /** The current virtual time. */
  readonly now: Effect.Effect<number>
  /** Whether the final requests have completed. Nothing happens after that. */
  readonly isOver: Effect.Effect<boolean>
  /** Advances time to `to`, running all events strictly before it. */
  readonly advance: (to: number) => Effect.Effect<void, E>
  /** Injects a fault now. It lasts until `end` is run. */
  readonly inflict: (fault: Fault) => Effect.Effect<{ readonly end: Effect.Effect<void> }, InvalidOptions>
  /** Sends a request now, from a temporary client. It appears in the history once it has completed. */
  readonly ask: (node: NodeId, request: Op["request"]) => Effect.Effect<void, InvalidOptions>
  /** The history so far. */
  readonly history: Effect.Effect<History<Op>>
  /** Advances time until the final requests have completed, and returns the history. */
  readonly finish: Effect.Effect<History<Op>, E>
}

/** After this many events, the run yields to the other fibers of the process. */
const eventsPerSlice = 1000

/**
 * Interrupts a fiber in virtual time, and dies if a finalizer does. A finalizer may sleep or await a promise, so time
 * goes on, but without the events of the run, which would alter its history. A finalizer that never ends is left
 * behind.
 */
const stop = Effect.fnUntraced(function* (time: VirtualTime, fiber: Fiber.Fiber<never, unknown>) {
  // A fiber in an uninterruptible sleep must still wake.
  const maxSteps = time.keepOnlyWakeUps() + eventsPerSlice
  fiber.interruptUnsafe()
  time.settle()
  for (let count = 0; count < maxSteps && fiber.pollUnsafe() === undefined; count++) {
    yield* Effect.yieldNow
    time.step()
  }
  yield* rethrowDefect(fiber.pollUnsafe())
})

/** Forks a fiber on the clock and scheduler of virtual time. It is quiet by default, and ends with the scope. */
const forkInVirtualTime = Effect.fnUntraced(function* <E, R>(time: VirtualTime, effect: Effect.Effect<never, E, R>) {
  const fiber = yield* effect.pipe(
    Effect.provideService(Clock.Clock, time.clock()),
    Effect.provideService(Scheduler.Scheduler, time.scheduler),
    SetupLog.muteOtherLogs,
    Effect.forkDetach({ startImmediately: true })
  )
  // If the fiber has ended earlier, `advance` has reported its failure.
  yield* Effect.addFinalizer(() => (fiber.pollUnsafe() === undefined ? stop(time, fiber) : Effect.void))
  time.settle()
  return fiber
})

/** Starts the nodes, advances until they are ready, and begins the workload. The run ends with the scope. */
export const start = Effect.fnUntraced(function* <Op extends Operation, E, R>(
  options: Driver.Options<Op>,
  makeBackend: (control: Driver.Control<VirtualTime>) => Effect.Effect<Driver.Backend<E>, never, R>,
  progress: (progress: Driver.Progress) => Effect.Effect<void>
) {
  const { nodes, workload } = options
  const time = new VirtualTime()
  let hasEnded = false
  const isOver = () => hasEnded
  const built = yield* Deferred.make<Driver.Driver<Op, E>>()
  const fiber = yield* forkInVirtualTime(
    time,
    Driver.make(options, time, makeBackend, () => (hasEnded = true)).pipe(
      Effect.flatMap((made) => Effect.andThen(Deferred.succeed(built, made), made.failure)),
      Effect.scoped
    )
  )
  const driver = yield* Effect.raceFirst(Deferred.await(built), Fiber.join(fiber))

  /** Advances to `to`, or until the condition holds. Fails if the backend does. */
  const advance = Effect.fnUntraced(function* (to: number, condition: () => boolean) {
    const isDone = () => condition() || fiber.pollUnsafe() !== undefined
    while (!isDone() && time.advance(to, eventsPerSlice, isDone)) {
      yield* progress({ at: time.now, messages: driver.delivered() })
      yield* time.takeBlocker() ?? Effect.yieldNow
    }
    if (fiber.pollUnsafe() !== undefined) return yield* Fiber.join(fiber)
  })
  /** Performs an action now, after all earlier actions at the same moment have taken effect. */
  const act = <A>(perform: () => A): Effect.Effect<A> =>
    Effect.suspend(() =>
      time.advance(time.now, Infinity, isOver)
        ? Effect.andThen(time.takeBlocker() ?? Effect.void, act(perform))
        : Effect.sync(perform)
    )

  let isReady = false
  driver.init(() => (isReady = true))
  yield* advance(Infinity, () => isReady || hasEnded)
  // Begin the workload at a whole ms, so that converting between run time and workload time causes no rounding error.
  yield* advance(Math.ceil(time.now), isOver)
  if (!isOver()) driver.begin()
  const begunAt = time.now

  const run: Run<Op, E> = {
    nodes,
    now: Effect.sync(() => time.now - begunAt),
    isOver: Effect.sync(isOver),
    advance: (to) => advance(begunAt + to, isOver),
    inflict: Effect.fnUntraced(function* (fault) {
      yield* Validation.validateFault(fault, nodes)
      return { end: act(yield* act(() => driver.inflict(fault))) }
    }),
    ask: Effect.fnUntraced(function* (node, request) {
      const asked = yield* Validation.toAsked(workload, nodes, { node, request })
      yield* act(() => driver.ask(node, asked))
    }),
    history: Effect.sync(driver.history),
    finish: Effect.andThen(advance(Infinity, isOver), Effect.sync(driver.history))
  }
  return run
})
