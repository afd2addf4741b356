/**
 * Takes a step on each input, and applies the step's effects. Besides the transport's lines, the inputs are the results
 * of handlers and calls, the timer's ticks, the requests of the node's own parts, and stalls of the disk.
 */
import * as Deferred from "effect/Deferred"
import type * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Ref from "effect/Ref"
import type * as Scope from "effect/Scope"
import type { Resolved } from "../contract/Registry.ts"
import * as Journal from "../persistence/Journal.ts"
import { NodeState } from "../step/State.ts"
import * as Step from "../step/Step.ts"
import { Transport } from "../transport/Transport.ts"
import * as Actions from "./Actions.ts"
import * as Applier from "./Applier.ts"
import * as Batcher from "./Batcher.ts"
import * as ChunkApplier from "./ChunkApplier.ts"
import * as PipelinedApplier from "./PipelinedApplier.ts"
import type { Rpc } from "./Rpc.ts"
import { type Running, Self } from "./Self.ts"
import type { Stepper, Taken } from "./Stepper.ts"
import * as Tasks from "./Tasks.ts"
import * as Timer from "./Timer.ts"

/** Drives a node. */
export interface Dispatcher {
  /** Takes a step, and applies its effects. */
  readonly dispatch: (input: Step.Input) => Effect.Effect<void>
  readonly tasks: Tasks.Tasks
  readonly timer: Timer.Timer
}

/** Whether a part waits for the effects of a forked step. No part waits for the inputs that the node makes itself. */
const hasCaller = ({ _tag }: Step.Input): boolean => _tag !== "Tick" && _tag !== "Disk" && _tag !== "Forget"

/** The loop and the timer wait for a stalled disk, so a separate fiber reports the stall. */
const reportStall = Effect.fnUntraced(function* (
  { awaitResponsive, awaitStalled }: Journal.Stalls,
  { step }: Running
): Effect.fn.Return<void> {
  yield* awaitStalled
  yield* step({ _tag: "Disk", isStalled: true })
  yield* awaitResponsive
  yield* step({ _tag: "Disk", isStalled: false })
})

/** Makes the dispatcher of a node with these parts. */
export const make = Effect.fnUntraced(function* (
  parts: Resolved,
  stepper: Stepper,
  latestReply: Duration.Duration
): Effect.fn.Return<Dispatcher, never, NodeState | Rpc | Scope.Scope | Self | Transport> {
  const { nowMs, step, supervise } = stepper
  const { awake } = yield* Self
  const { batches } = yield* Transport
  const { stalls } = yield* Journal.Journal

  // A step's effects lead to further steps: a handler ends, a call returns, the timer fires. So the definitions here
  // are circular: the next three refer to constants below, which all exist before the first step runs.
  const dispatch = (input: Step.Input): Effect.Effect<void> =>
    Effect.flatMap(
      step(input),
      input._tag === "Lines" && batches === true ? (taken) => applyChunk(taken, input) : apply
    )
  const tick = (atMs: number): Effect.Effect<void> =>
    Effect.flatMap(forkStep({ _tag: "Tick" }, atMs), ({ awaitApplied }) => awaitApplied)
  const signalAwake = Effect.suspend(() => Deferred.succeed(awake, running))

  const tasks = yield* Tasks.make(stepper, latestReply, dispatch)
  const timer = yield* Timer.make(stepper, tick)
  const perform = yield* Actions.make(stepper, tasks, dispatch)
  const apply = yield* Applier.make(parts, stepper, timer, perform, signalAwake)
  const applyPipelined = yield* PipelinedApplier.make(apply, stepper, tasks)
  const applyChunk = yield* ChunkApplier.make(apply, applyPipelined, dispatch)

  /**
   * Applies the effects of a step whose caller gets any defect, such as a `tell`. The node then goes on with the step's
   * state, so the timer must still be set.
   */
  const applyForCaller = (taken: Taken): Effect.Effect<void> =>
    Effect.tapDefect(
      Effect.suspend(() => apply(taken)),
      () => (Applier.movesTickEarlier(taken) ? timer.restart : Effect.void)
    )
  const applySupervised = (taken: Taken): Effect.Effect<void> => supervise(Effect.suspend(() => apply(taken)))
  /** Fibers that send in a loop would keep a node from ending if it waited for their messages. */
  const forkFor = ({ _tag }: Step.Input) => (_tag === "Send" ? tasks.forkUnawaited : tasks.fork)
  /**
   * Takes a step, and applies its effects in a separate fiber. The new state already treats the step's messages as
   * sent. So they must be sent even if the caller is interrupted while they wait for the fsync.
   */
  const forkStep = (input: Step.Input, notBeforeMs?: number) =>
    Effect.uninterruptible(
      Effect.flatMap(step(input, notBeforeMs), (taken) =>
        Effect.map(forkFor(input)(hasCaller(input) ? applyForCaller(taken) : applySupervised(taken)), (fiber) => ({
          turn: taken.turn,
          awaitApplied: Fiber.join(fiber)
        }))
      )
    )
  const stepInBatch = Batcher.make(tasks, (batch) => Effect.flatMap(step(batch), applyForCaller))
  const running: Running = { nowMs, step: forkStep, stepInBatch }

  if (Step.awakeSince(yield* Ref.get(yield* NodeState)) !== undefined) yield* signalAwake
  if (stalls !== undefined) yield* Effect.forkScoped(supervise(Effect.forever(reportStall(stalls, running))))
  return { dispatch, tasks, timer }
})
