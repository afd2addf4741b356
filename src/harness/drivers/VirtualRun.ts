/**
 * Drives a run in virtual time, on any backend whose nodes follow that time. The run advances only when it is told to.
 */
import * as Clock from "effect/Clock"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as References from "effect/References"
import * as Scheduler from "effect/Scheduler"
import type { NodeId } from "../../protocol/Message.ts"
import type { Fault, History, Operation } from "../history/History.ts"
import type { InvalidOptions } from "../world/ClusterError.ts"
import { VirtualTime } from "../world/VirtualTime.ts"
import * as Driver from "./Driver.ts"
import * as Validation from "./Validation.ts"

/**
 * A run. All times are in ms since clients began.
 *
 * @category models
 * @since 0.2.0
 */
export interface Run<Op extends Operation, E> {
  readonly nodes: ReadonlyArray<NodeId>
  /** The time. */
  readonly now: Effect.Effect<number>
  /** Whether the last requests have ended. Then nothing happens any more. */
  readonly isOver: Effect.Effect<boolean>
  /** Lets time pass until then: all events before that time happen, and none at it. */
  readonly advance: (to: number) => Effect.Effect<void, E>
  /** Begins a fault now. It lasts until it is ended. */
  readonly inflict: (fault: Fault) => Effect.Effect<{ readonly end: Effect.Effect<void> }, InvalidOptions>
  /** A further client asks a node something now. The history has it once it has ended. */
  readonly ask: (node: NodeId, request: Op["request"]) => Effect.Effect<void, InvalidOptions>
  /** What has happened so far. */
  readonly history: Effect.Effect<History<Op>>
  /** Lets time pass until the last requests have ended, and returns what has happened. */
  readonly finish: Effect.Effect<History<Op>, E>
}

/** After this many events, the run yields to the other fibers of the process. */
const eventsPerSlice = 1000

/** Forks a fiber that runs on the clock and scheduler of virtual time, without logs. It ends with the scope. */
const forkInVirtualTime = Effect.fnUntraced(function* <E, R>(time: VirtualTime, effect: Effect.Effect<never, E, R>) {
  const fiber = yield* effect.pipe(
    Effect.provideService(Clock.Clock, time.clock()),
    Effect.provideService(Scheduler.Scheduler, time.scheduler),
    Effect.provideService(References.MinimumLogLevel, "None"),
    Effect.forkDetach({ startImmediately: true })
  )
  // Such a fiber does nothing by itself: once interrupted, it ends only when virtual time lets it.
  yield* Effect.addFinalizer(() =>
    Effect.sync(() => {
      fiber.interruptUnsafe()
      time.settle()
    })
  )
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

  /** Advances to that time, unless the condition holds earlier. Fails if the backend does. */
  const advance = Effect.fnUntraced(function* (to: number, condition: () => boolean) {
    const isDone = () => condition() || fiber.pollUnsafe() !== undefined
    while (!isDone() && time.advance(to, eventsPerSlice, isDone)) {
      yield* progress({ at: time.now, messages: driver.delivered() })
      yield* Effect.yieldNow
    }
    if (fiber.pollUnsafe() !== undefined) return yield* Fiber.join(fiber)
  })
  /** Does something now, after everything that was done earlier at the same moment has taken effect. */
  const act = <A>(perform: () => A): Effect.Effect<A> =>
    Effect.sync(() => {
      time.advance(time.now, Infinity, isOver)
      return perform()
    })

  let isReady = false
  driver.init(() => (isReady = true))
  yield* advance(Infinity, () => isReady || hasEnded)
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
      const asked = yield* Validation.asked(workload, nodes, { node, request })
      yield* act(() => driver.ask(node, asked))
    }),
    history: Effect.sync(driver.history),
    finish: Effect.andThen(advance(Infinity, isOver), Effect.sync(driver.history))
  }
  return run
})
