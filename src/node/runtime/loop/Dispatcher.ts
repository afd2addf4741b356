/**
 * Applies the effects of each step, after the journal has synced the step's records: persist, then send. The dispatcher
 * sends messages, increments counters, writes log lines, starts handlers and calls, and sets the timer. The results of
 * handlers and calls, and the timer's ticks, come back as inputs of later steps.
 */
import * as Cause from "effect/Cause"
import * as Deferred from "effect/Deferred"
import type * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Option from "effect/Option"
import * as PubSub from "effect/PubSub"
import * as Ref from "effect/Ref"
import * as Result from "effect/Result"
import type * as Scope from "effect/Scope"
import * as Batcher from "./Batcher.ts"
import type { RawBody } from "../../protocol/Wire.ts"
import { BadReply, type CallError } from "../contract/CallError.ts"
import { logEnd } from "../diagnostics/ConditionLog.ts"
import { Defect, textOf } from "../diagnostics/Defect.ts"
import * as Journal from "../persistence/Journal.ts"
import * as Lifecycle from "./Lifecycle.ts"
import { Observer } from "./Observer.ts"
import type { Calling, Resolved } from "../contract/Registry.ts"
import * as Rpc from "./Rpc.ts"
import { type Running, Self } from "./Self.ts"
import * as SetupLog from "../diagnostics/SetupLog.ts"
import { NodeState } from "../step/State.ts"
import * as Step from "../step/Step.ts"
import type { Stepper, Taken } from "./Stepper.ts"
import * as ReadinessLogger from "./ReadinessLogger.ts"
import * as Tasks from "./Tasks.ts"
import * as Timer from "./Timer.ts"
import { Transport } from "../transport/Transport.ts"
import type { Action, Log } from "../step/Turn.ts"
import * as PlainData from "../transport/PlainData.ts"

/** The minimum time between two log lines with the same topic. */
const topicIntervalMs = 10_000

/**
 * How many steps in a row may skip waiting for the journal. The next step waits, so that a slow disk causes
 * backpressure.
 */
const maxUnsyncedSteps = 32

/** At the end of the input, the timer first runs for this long. Each further run is twice as long. */
const firstRunMs = 2000

/**
 * The pause after a run of the timer: 2, 4, 16, 64 s and so on. Pauses must outgrow the runs, because ticks may queue
 * calls faster than those calls return.
 */
const pauseAfterMs = (runMs: number): number => runMs * Math.max(1, runMs / (2 * firstRunMs))

/** Whether a part waits for the effects of a forked step. No part waits for the inputs that the node makes itself. */
const hasCaller = ({ _tag }: Step.Input): boolean => _tag !== "Tick" && _tag !== "Disk" && _tag !== "Forget"

/** Whether a node catches up with its peers in this step, or falls behind them. */
const catchesUpOrFallsBehind = ({ after, before }: Taken): boolean => {
  if (after.availability === before.availability) return false
  const states = new Set([before, after].map(({ availability }) => availability?.readiness.state))
  return states.has("current") && (states.has("catching-up") || states.has("isolated"))
}

/** Drives a node. */
export interface Dispatcher {
  /** Takes a step, and applies its effects. */
  readonly dispatch: (input: Step.Input) => Effect.Effect<void>
  /** Waits for all handlers and then for the components' pending calls, and takes the last step. */
  readonly endOfInput: Effect.Effect<void>
  /**
   * Like `endOfInput`, but no tick comes during the wait for the calls. A shutdown has only a short grace period, which
   * the calls of further ticks would outlast.
   */
  readonly endOfShutdown: Effect.Effect<void>
}

/** Makes the dispatcher of a node with these parts. */
export const make = Effect.fnUntraced(function* (
  parts: Resolved,
  stepper: Stepper,
  latestReply: Duration.Duration
): Effect.fn.Return<Dispatcher, never, NodeState | Rpc.Rpc | Scope.Scope | Self | Transport> {
  const { nowMs, step, supervise } = stepper
  const self = yield* Self
  const { ask } = yield* Rpc.Rpc
  const transport = yield* Transport
  const observe = yield* Observer
  const journal = yield* Journal.Journal
  const context = yield* Effect.context<never>()
  const components = parts.parts.flatMap(({ name, hooks }) => (hooks?.health === undefined ? [] : [name]))
  const logHealth = yield* ReadinessLogger.make(nowMs)
  const dispatch = (input: Step.Input): Effect.Effect<void> =>
    Effect.flatMap(step(input), input._tag === "Lines" && transport.batches === true ? applyLines : apply)
  const tasks = yield* Tasks.make(stepper, latestReply, dispatch)
  /**
   * Applies the effects of a step whose caller gets any defect, such as a `tell`. The node then goes on with the step's
   * state, so the timer must still be set.
   */
  const applyForCaller = (taken: Taken): Effect.Effect<void> =>
    Effect.tapDefect(
      Effect.suspend(() => apply(taken)),
      () => (taken.after.alarm < taken.before.alarm ? timer.restart : Effect.void)
    )
  const applySupervised = (taken: Taken): Effect.Effect<void> => supervise(Effect.suspend(() => apply(taken)))
  /**
   * Takes a step, and applies its effects in a separate fiber. The new state already treats the step's messages as
   * sent. So they must be sent even if the caller is interrupted while they wait for the fsync.
   */
  const forkStep = (input: Step.Input, notBeforeMs?: number) =>
    Effect.uninterruptible(
      Effect.flatMap(step(input, notBeforeMs), (taken) =>
        Effect.map(tasks.fork(hasCaller(input) ? applyForCaller(taken) : applySupervised(taken)), (fiber) => ({
          turn: taken.turn,
          awaitApplied: Fiber.join(fiber)
        }))
      )
    )
  const timer = yield* Timer.make(stepper, (tickAtMs) =>
    Effect.flatMap(forkStep({ _tag: "Tick" }, tickAtMs), ({ awaitApplied }) => awaitApplied)
  )

  /**
   * Hands the result of a call to its component. If the reply's schema throws, that is a defect. The call then returns
   * with `BadReply`, so that the component does not wait for it forever.
   */
  const returnCall = (calling: Calling, result: Result.Result<RawBody, CallError>): Effect.Effect<void> => {
    const what = `${calling.name}, Returned`
    const returnWith = (outcome: typeof result) =>
      dispatch({ _tag: "LocalEvent", what, step: (slices, env) => calling.step(slices, outcome, env) })
    // Decodes the reply to see whether its schema throws. A component's `step` reuses the memoized value.
    const decoded = Result.try(() => Result.map(result, (reply) => calling.decode?.(reply)))
    if (Result.isSuccess(decoded)) return returnWith(result)
    const text = `the schema of the reply threw ${textOf(decoded.failure)}`
    const badReply = new BadReply({ dest: calling.to, request: calling.body.type, text })
    return Effect.andThen(dispatch(new Defect(what, decoded.failure)), returnWith(Result.fail(badReply)))
  }

  const call = (calling: Calling) =>
    Effect.flatMap(Effect.result(ask(calling.to, calling.body, calling.timeout)), (result) =>
      returnCall(calling, result)
    )

  /** When each topic was last logged, unless it has ended since. */
  const loggedMs = new Map<string, number>()
  const log = ({ endsTopic, level, text, topic }: Log): Effect.Effect<void> => {
    if (topic !== undefined) {
      if (endsTopic === true) return loggedMs.delete(topic) ? Effect.provideContext(logEnd(text), context) : Effect.void
      if (nowMs() - (loggedMs.get(topic) ?? -Infinity) < topicIntervalMs) return Effect.void
      loggedMs.set(topic, nowMs())
    }
    return Effect.provideContext(Effect.logWithLevel(level)(text), context)
  }

  const perform = (action: Action): Effect.Effect<unknown> => {
    switch (action._tag) {
      case "Log":
        return log(action)
      case "SetupWarning":
        return Effect.provideContext(SetupLog.warn(action.text), context)
      case "Defect":
        return Effect.logError(`a defect in ${action.where}`, Cause.die(action.thrown))
      case "Deliver":
        return Deferred.succeed(action.waiter, action.answer)
      case "Call":
        return tasks.fork(supervise(call(action)))
      case "Task":
        return tasks.start(action)
    }
  }

  const wakes = ({ after, before }: Taken): boolean => Step.awakeSince(after) !== Step.awakeSince(before)

  const afterSend = Effect.fnUntraced(function* (taken: Taken) {
    if (wakes(taken)) yield* Deferred.succeed(self.awake, running)
    for (const action of taken.turn.actions) yield* perform(action)
    if (taken.after.alarm < taken.before.alarm) yield* timer.restart
  })

  let unsyncedSteps = 0
  /**
   * Applies a step on input lines, and then dispatches the lines that the step left unread. A step without messages and
   * actions acknowledges nothing to anyone, so it need not wait for the fsync. A later commit syncs its records. A step
   * in which the node catches up or falls behind waits even so. That is not needed for safety, but without the wait
   * a simulation with disks would give other results for the same seed.
   */
  const applyLines = (taken: Taken): Effect.Effect<void> => {
    const isSilent = taken.turn.messages.length + taken.turn.actions.length === 0 && !catchesUpOrFallsBehind(taken)
    unsyncedSteps = isSilent && unsyncedSteps < maxUnsyncedSteps ? unsyncedSteps + 1 : 0
    const { unread: lines = [] } = taken.turn
    const applied = apply(taken, unsyncedSteps === 0)
    if (lines.length === 0) return applied
    return Effect.flatMap(Effect.andThen(applied, Effect.yieldNow), () => dispatch({ _tag: "Lines", lines }))
  }

  const apply = (taken: Taken, awaitsJournal = true): Effect.Effect<void> => {
    const { after, before, turn } = taken
    observe(before, turn, after, parts)
    // The counters are updated directly, not through one Effect each, because nearly every message between nodes
    // increments a counter.
    for (const { by, metric } of turn.counts) metric.updateUnsafe(by, context)
    if (after.health !== before.health && after.health !== undefined) {
      logHealth(after.health)
      transport.onHealth?.(after.health, components)
    }
    // A failed `send` stops the node even under a `tell`, because the state already treats the messages as sent.
    const sent = turn.messages.length === 0 ? Effect.void : supervise(PlainData.send(transport, turn.messages))
    const isOnlySend = turn.actions.length === 0 && !wakes(taken) && after.alarm >= before.alarm
    const applied = isOnlySend ? sent : Effect.andThen(sent, afterSend(taken))
    const durable = journal === Journal.none || !awaitsJournal ? applied : Effect.andThen(journal.synced, applied)
    // The replay of the journal changes the slices outside any step. The restarted node wakes in the next step, so that
    // step announces the change.
    const followsReplay = before.awake !== undefined && wakes(taken)
    // `publishUnsafe` is the fast path. It fails while any subscriber has not taken the previous notification. In that
    // case `publish` replaces that notification, so that a slow subscriber does not delay the others.
    const isSame = after.slices === before.slices && after.availability === before.availability && !followsReplay
    const isNotified = isSame || PubSub.publishUnsafe(self.changed, undefined)
    return isNotified ? durable : Effect.andThen(PubSub.publish(self.changed, undefined), durable)
  }

  const running: Running = {
    nowMs,
    step: forkStep,
    stepInBatch: Batcher.make(tasks, (batch) => Effect.flatMap(step(batch), applyForCaller))
  }
  if (Step.awakeSince(yield* Ref.get(yield* NodeState)) !== undefined) yield* Deferred.succeed(self.awake, running)

  /** The loop and the timer wait for a stalled disk, so a separate fiber reports the stall. */
  const reportStall = Effect.fnUntraced(function* ({ awaitResponsive, awaitStalled }: Journal.Stalls) {
    yield* awaitStalled
    yield* forkStep({ _tag: "Disk", isStalled: true })
    yield* awaitResponsive
    yield* forkStep({ _tag: "Disk", isStalled: false })
  })
  if (journal.stalls !== undefined) yield* Effect.forkScoped(supervise(Effect.forever(reportStall(journal.stalls))))

  /** Whether the pending calls return within this time. Waits no longer than that. */
  const awaitCallsFor = (ms: number): Effect.Effect<boolean> =>
    Effect.map(Effect.timeoutOption(tasks.awaitEmpty, ms), Option.isSome)

  /**
   * Waits for the pending calls, and leaves the timer stopped. Some components end their calls only with ticks: they
   * retry until a deadline. Others end them only without ticks: they call at every tick. So the timer runs and pauses
   * in turn, for ever longer phases.
   */
  const awaitCallsWithTicks = Effect.gen(function* () {
    for (let runMs = firstRunMs; ; runMs *= 2) {
      yield* awaitCallsFor(runMs)
      yield* timer.stop
      // Even if all calls had returned, a last tick may have made another.
      if (yield* awaitCallsFor(pauseAfterMs(runMs))) return
      yield* timer.resume
    }
  })

  // The timer runs at least until the handlers have ended, because a handler may be waiting for a tick. The wait for
  // the calls is also for the messages of the last ticks, which may still be waiting for the fsync.
  const endAfter = (awaitCalls: Effect.Effect<void>): Effect.Effect<void> =>
    tasks.awaitHandlers.pipe(Effect.andThen(awaitCalls), Effect.andThen(dispatch({ _tag: "Ended" })))

  return {
    dispatch,
    endOfInput: Effect.andThen(Lifecycle.beginStop, endAfter(awaitCallsWithTicks)),
    endOfShutdown: endAfter(Effect.andThen(timer.stop, tasks.awaitEmpty))
  }
})
