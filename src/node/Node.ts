/**
 * The node: takes chunks of lines from its transport, steps, and carries out what the step leaves to be done.
 *
 * All state is in one `Ref`; a chunk of lines is one `Ref.modify` and one write. Handlers' work runs beside the loop; when
 * the input ends the node waits for it, so that everything that was read is answered.
 *
 * @module
 * @since 0.1.0
 */
import * as Cause from "effect/Cause"
import * as Clock from "effect/Clock"
import * as Context from "effect/Context"
import * as Deferred from "effect/Deferred"
import * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as FiberHandle from "effect/FiberHandle"
import * as FiberSet from "effect/FiberSet"
import * as Layer from "effect/Layer"
import * as PubSub from "effect/PubSub"
import * as Random from "effect/Random"
import * as Ref from "effect/Ref"
import * as Result from "effect/Result"
import * as Semaphore from "effect/Semaphore"
import * as Stream from "effect/Stream"
import * as CallIds from "../protocol/CallIds.ts"
import type { Line } from "../protocol/Lines.ts"
import { ErrorCode, type NodeId } from "../protocol/Message.ts"
import { Defect } from "./Defect.ts"
import * as Journal from "./Journal.ts"
import { Observer } from "./Observer.ts"
import { type Calling, type Conflict, Registry } from "./Registry.ts"
import * as Replay from "./Replay.ts"
import { RequestError } from "./RequestError.ts"
import * as Rpc from "./Rpc.ts"
import { type Running, Self } from "./Self.ts"
import { type Identity, NodeState, type State, update } from "./State.ts"
import * as Step from "./Step.ts"
import * as Time from "./Time.ts"
import type { Action, Task, Turn } from "./Turn.ts"
import { type InputFailed, type OutputClosed, Transport } from "./Transport.ts"

/**
 * How long after it has read a request a node may answer it. Unless you set it, a node takes its time.
 *
 * Clients in Maelstrom wait for 5 seconds. Whoever answers later writes to somebody who has gone, and Maelstrom reads nothing
 * more of what that node prints. So a node says 4 seconds there, because a request may have been on its way for a while.
 *
 * When the time is up, the sender gets error 0, which leaves open whether the request was carried out, and the handler is
 * interrupted. `Effect.uninterruptible` lets it finish what must not stay half done; what it returns is then dropped. A reply
 * that a component gives to a message from earlier is not sent if it comes too late.
 *
 * @example
 * ```ts
 * import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
 * import * as NodeStdio from "@effect/platform-node/NodeStdio"
 * import * as Effect from "effect/Effect"
 * import * as Layer from "effect/Layer"
 * import { Gossip, Node, StdioTransport } from "maelstrom-gossip"
 *
 * const inTime = Layer.succeed(Node.LatestReply, "4 seconds")
 *
 * Node.run(Layer.merge(Gossip.Gossip.layer, inTime)).pipe(
 *   Effect.provide(StdioTransport.layer),
 *   Effect.provide(NodeStdio.layer),
 *   NodeRuntime.runMain
 * )
 * ```
 *
 * @category references
 * @since 0.2.0
 */
export const LatestReply = Context.Reference<Duration.Input>("maelstrom-gossip/node/Node/LatestReply", {
  defaultValue: () => Duration.infinity
})

/** How many handlers may be at work at once. Beyond that the node reads no further. */
const maxConcurrentHandlers = 1024

/** How the work of a handler failed. A handler that dies, or interrupts itself, is a defect. */
const failureOf = ({ received }: Task, cause: Cause.Cause<RequestError>): RequestError | Defect => {
  const thrown = Cause.squash(cause)
  return thrown instanceof RequestError ? thrown : new Defect(`handler of ${received.message.type}`, thrown)
}

/** Does something for at most so long, even if whoever wants it was interrupted. */
const within = (effect: Effect.Effect<void>, time: Duration.Input) =>
  Effect.flatMap(Effect.forkDetach(effect), (fiber) =>
    Effect.andThen(Effect.timeoutOption(Fiber.await(fiber), time), Fiber.interrupt(fiber))
  )

/** A step that was taken: the states before and after it, and what it leaves to be done. */
interface Taken {
  readonly before: State
  readonly after: State
  readonly turn: Turn
}

const loop = Effect.gen(function* () {
  const parts = yield* Effect.flatMap(Registry, ({ resolved }) => resolved)
  const state = yield* NodeState
  const self = yield* Self
  const { ask } = yield* Rpc.Rpc
  const transport = yield* Transport
  const observe = yield* Observer
  const random = yield* Random.Random
  const clock = yield* Clock.Clock
  let time = Time.begin(clock, (yield* Ref.get(state)).time)
  const latestReply = Duration.fromInputUnsafe(yield* LatestReply)
  const metrics = yield* Effect.context<never>()
  const running = yield* FiberSet.make()
  const sleeper = yield* FiberHandle.make<void, never>()
  const permits = yield* Semaphore.make(maxConcurrentHandlers)
  const journal = yield* Journal.Journal
  const hasJournal = journal !== Journal.none

  /** Begins the ids of messages where no process of this name has been before. */
  const countOn = Ref.update(state, (before) =>
    update(before, { nextId: Math.max(before.nextId, CallIds.from(Math.max(before.time, time.read().now))) })
  )
  if (hasJournal || transport.members !== undefined) yield* countOn

  /** Takes up what the node of this name has kept, before the first step that knows the name. */
  const takeUp = Effect.fnUntraced(function* (node: NodeId) {
    const before = yield* Ref.get(state)
    if (!hasJournal || before.identity !== undefined) return
    const after = yield* Replay.replay(journal, node, state, parts)
    time = Time.begin(clock, after.time)
    yield* countOn
  })

  /** Steps on an input. The time of the step is `least` or later, and not before that of the last step. */
  const step = (input: Step.Input, least = 0) =>
    Ref.modify(state, (before): [Taken, State] => {
      const { now, wall } = time.read()
      const [after, turn] = Step.step(before, input, {
        parts,
        now: Math.max(now, before.time, least),
        wall,
        random,
        latestReply: Duration.toMillis(latestReply),
        batches: transport.batches === true
      })
      // Here, and not in a step of its own, because whoever sees the new state must wait for its records.
      if (hasJournal) journal.note(Replay.recordsOf(before, after, parts))
      return [{ before, after, turn }, after]
    })

  /** A handler that waits gives its permit back, because the node must read on to get what the handler waits for. */
  const waiting = <A, E, R>(wait: Effect.Effect<A, E, R>) =>
    Effect.acquireUseRelease(
      permits.release(1),
      () => wait,
      () => permits.take(1)
    )

  const start = <A>(effect: Effect.Effect<A>) => FiberSet.run(running, effect, { startImmediately: true })

  /** Runs the work of a handler. */
  const work = (task: Task) =>
    task.effect.pipe(
      Effect.provideService(Rpc.Waiting, waiting),
      Effect.catchCause((cause) => Effect.fail(failureOf(task, cause))),
      Effect.result
    )

  /** Runs the work of a handler, unless that takes too long. Then it is interrupted, and nobody waits until it has ended. */
  const workInTime = (task: Task, until: number) =>
    Effect.flatMap(start(work(task)), (fiber) =>
      Effect.timeoutOrElse(Fiber.join(fiber), {
        duration: Math.max(0, time.until(until)),
        orElse: () => {
          fiber.interruptUnsafe()
          const text = `${task.received.message.type}: no answer within ${Duration.format(latestReply)}`
          return Effect.succeed(Result.fail(new RequestError({ code: ErrorCode.timeout, text })))
        }
      })
    )

  /** Runs the work of a handler, then steps on what it leaves. */
  const perform = (task: Task) => {
    const { replyBy } = task.received
    return (replyBy === undefined ? work(task) : workInTime(task, replyBy)).pipe(
      Effect.flatMap((result) => advance({ _tag: "Done", task, result })),
      Effect.ensuring(permits.release(1))
    )
  }

  /** Makes the call of a component, which then steps on the result. */
  const call = ({ body, name, step: stepOn, timeout, to }: Calling) =>
    ask(to, body, timeout).pipe(
      Effect.result,
      Effect.flatMap((result) =>
        advance({ _tag: "Own", what: `${name}, Returned`, step: (slices, env) => stepOn(slices, result, env) })
      )
    )

  const act = (action: Action): Effect.Effect<unknown> => {
    switch (action._tag) {
      case "Log":
        return Effect.logWithLevel(action.level)(action.text)
      case "Defect":
        return Effect.logError(`a defect in ${action.where}`, Cause.die(action.thrown))
      case "Deliver":
        return Deferred.succeed(action.waiter, action.answer)
      case "Call":
        return start(call(action))
      case "Task":
        return Effect.andThen(permits.take(1), start(perform(action)))
    }
  }

  /** Does what a step leaves to be done besides messages: it wakes the parts, acts, and sleeps anew if the alarm is earlier. */
  const finish = ({ after, before, turn }: Taken) =>
    Effect.gen(function* () {
      if (Step.awakeSince(after) !== Step.awakeSince(before)) yield* Deferred.succeed(self.awake, inside)
      for (const action of turn.actions) yield* act(action)
      if (after.alarm < before.alarm) yield* sleepAnew
    })

  /** Carries out what a step leaves to be done, once everything learned so far is on disk. */
  const carryOut = (taken: Taken): Effect.Effect<void> => {
    const { after, before, turn } = taken
    observe(before, turn, after, parts)
    if (after.slices !== before.slices) PubSub.publishUnsafe(self.changed, undefined)
    // Counted without an Effect for each, because nearly every message between nodes counts something.
    for (const { by, metric } of turn.counts) metric.updateUnsafe(by, metrics)
    // If a message cannot be printed, the node goes on. Whether those sent with it are lost is up to the transport.
    const sent =
      turn.messages.length === 0
        ? Effect.void
        : Effect.catchDefect(transport.send(turn.messages), (thrown) => advance(new Defect("sending", thrown)))
    const awakes = Step.awakeSince(after) !== Step.awakeSince(before)
    const isQuiet = turn.actions.length === 0 && !awakes && after.alarm >= before.alarm
    const done = isQuiet ? sent : Effect.andThen(sent, finish(taken))
    return hasJournal ? Effect.andThen(journal.synced, done) : done
  }

  const advance = (input: Step.Input): Effect.Effect<void> => Effect.flatMap(step(input), carryOut)

  /** The node as its own parts reach it. */
  const inside: Running = {
    step: (input) =>
      step(input).pipe(
        Effect.flatMap((taken) =>
          Effect.map(start(carryOut(taken)), (fiber) => ({ turn: taken.turn, carriedOut: Fiber.join(fiber) }))
        ),
        Effect.uninterruptible
      )
  }
  if (Step.awakeSince(yield* Ref.get(state)) !== undefined) yield* Deferred.succeed(self.awake, inside)

  /** Sleeps until the alarm and ticks, again and again as long as there is an alarm. */
  const sleep: Effect.Effect<void> = Effect.flatMap(Ref.get(state), ({ alarm }: State) => {
    if (alarm === Infinity) return Effect.void
    const wait = Effect.suspend(() => clock.sleep(Duration.millis(Math.max(0, time.until(alarm)))))
    // After a tick, the state counts its messages as sent. So they must be sent, even if the input ends meanwhile. A
    // sleeper may wake a fraction of a ms early; the tick then has the time of the alarm.
    const tick = Effect.uninterruptible(Effect.flatMap(step({ _tag: "Tick" }, alarm), carryOut))
    return wait.pipe(Effect.andThen(tick), Effect.andThen(sleep))
  })

  const sleepAnew = FiberHandle.run(sleeper, sleep, { startImmediately: true })

  const take = (lines: ReadonlyArray<Line>) => advance({ _tag: "Lines", lines })
  const takeFirst = Effect.fnUntraced(function* (lines: ReadonlyArray<Line>) {
    const { identity } = yield* Ref.get(state)
    const node = identity === undefined ? Step.introduced(lines, parts) : undefined
    if (node !== undefined) yield* takeUp(node)
    yield* take(lines)
  })
  const lines = Stream.runForEachArray(transport.incoming, hasJournal ? takeFirst : take)

  /** Follows who the nodes are, as long as there is input. */
  const follows = (members: Stream.Stream<Identity>) =>
    Stream.runForEach(members, (identity) =>
      Effect.andThen(takeUp(identity.self), Effect.uninterruptible(advance({ _tag: "Members", identity })))
    ).pipe(Effect.andThen(Effect.never), Effect.raceFirst(Effect.andThen(Deferred.await(self.awake), lines)))
  const handled = transport.members === undefined ? lines : follows(transport.members)
  // One race for all of the input: `Stream.interruptWhen` hands every chunk from fiber to fiber.
  const reading = transport.closed === undefined ? handled : Effect.raceFirst(handled, transport.closed)
  const end = FiberSet.awaitEmpty(running).pipe(
    Effect.andThen(FiberHandle.clear(sleeper)),
    Effect.andThen(advance({ _tag: "Ended" }))
  )
  const { farewell } = transport
  yield* farewell === undefined ? reading : Effect.onInterrupt(reading, () => within(end, farewell))
  yield* end
}).pipe(Effect.scoped)

/**
 * What a node provides to its parts.
 *
 * @category models
 * @since 0.1.0
 */
export type Provided = Registry | NodeState | Self | Rpc.Rpc

/**
 * What a node that starts with this state provides to its parts.
 *
 * @category layers
 * @since 0.1.0
 */
export const layerProvided = (state: Layer.Layer<NodeState>): Layer.Layer<Provided> =>
  Layer.mergeAll(Registry.layer, state, Layer.provideMerge(Rpc.Rpc.layer, Self.layer))

/**
 * Runs a node until its input ends. `parts` is a layer of components and handlers. You provide a `Transport` and the
 * services that the parts need, except for those that the node provides itself ({@link Provided}), such as `Rpc`.
 *
 * @example
 * ```ts
 * import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
 * import * as NodeStdio from "@effect/platform-node/NodeStdio"
 * import * as Effect from "effect/Effect"
 * import * as Logger from "effect/Logger"
 * import { Gossip, Node, StdioTransport } from "maelstrom-gossip"
 *
 * // Standard output is for messages, so the logs go to standard error.
 * const logger = Logger.layer([Logger.withConsoleError(Logger.formatLogFmt)])
 *
 * Node.run(Gossip.Gossip.layer).pipe(
 *   Effect.provide(StdioTransport.layer),
 *   Effect.provide([NodeStdio.layer, logger]),
 *   NodeRuntime.runMain
 * )
 * ```
 *
 * @category running
 * @since 0.1.0
 */
export const run = <A, E, R>(
  parts: Layer.Layer<A, E, R>
): Effect.Effect<void, E | Conflict | InputFailed | OutputClosed, Transport | Exclude<R, Provided>> =>
  Effect.provide(loop, Layer.provideMerge(parts, layerProvided(NodeState.layer())), { local: true })

/**
 * Runs a node as {@link run} does, with a state that outlives it: the node starts with what is in the `Ref`.
 *
 * @category running
 * @since 0.1.0
 */
export const runIn = <A, E, R>(
  state: Ref.Ref<State>,
  parts: Layer.Layer<A, E, R>
): Effect.Effect<void, E | Conflict | InputFailed | OutputClosed, Transport | Exclude<R, Provided>> =>
  Effect.provide(loop, Layer.provideMerge(parts, layerProvided(Layer.succeed(NodeState, state))), { local: true })
