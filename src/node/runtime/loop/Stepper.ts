/**
 * The one place where a running node's state changes. For each input, the stepper reads the clock, takes a pure step in
 * a `Ref.modify`, and hands the step's records to the journal. At the node's start, it also recovers the state from
 * that journal. Once the node has failed, the stepper takes no further step.
 */
import * as Clock from "effect/Clock"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Fiber from "effect/Fiber"
import * as Random from "effect/Random"
import * as Ref from "effect/Ref"
import * as CallIds from "../../protocol/CallIds.ts"
import type { NodeId } from "../../protocol/Message.ts"
import * as Entropy from "../environment/Entropy.ts"
import * as Journal from "../persistence/Journal.ts"
import type { Resolved } from "../contract/Registry.ts"
import * as Lifecycle from "../setup/Lifecycle.ts"
import * as Replay from "./Replay.ts"
import { NodeState, type State, update } from "../step/State.ts"
import * as Step from "../step/Step.ts"
import * as Time from "../environment/Time.ts"
import { Transport } from "../transport/Transport.ts"
import type { PerStepRecords, Turn } from "../step/Turn.ts"

/** A step that was taken: the states before and after it, and its effects, which are still to be applied. */
export interface Taken {
  readonly before: State
  readonly after: State
  readonly turn: Turn
}

/** Takes the steps of one node. */
export interface Stepper {
  /**
   * Takes a step on an input. The step's time is the present time, but no earlier than `notBeforeMs` or the time of the
   * previous step. If the node has failed, it dies with the node's defect instead.
   */
  readonly step: (input: Step.Input, notBeforeMs?: number) => Effect.Effect<Taken>
  /**
   * Replays the journal that belongs to the given node name. It does nothing if there is no journal, or if the node
   * already knows its identity.
   */
  readonly recover: (node: NodeId) => Effect.Effect<void>
  /** The node's monotonic time, with fractions of a ms. */
  readonly nowMs: () => number
  /**
   * Fails the node if `work` dies. Use it in a fiber that might never be joined, such as the timer's. Otherwise the
   * defect would end only that fiber, and the node would run on without it. An interruption is no failure.
   */
  readonly supervise: <A, E, R>(work: Effect.Effect<A, E, R>) => Effect.Effect<A, E, R>
  /**
   * Runs `work` until the node fails, and then dies with the node's defect. The node fails if supervised work dies, or
   * if any step makes a record with a reserved field.
   */
  readonly untilFailure: <E, R>(work: Effect.Effect<void, E, R>) => Effect.Effect<void, E, R>
  /** Whether the node has failed. */
  readonly hasFailed: () => boolean
}

/** Makes the stepper of a node with these parts. */
export const make = Effect.fnUntraced(function* (
  parts: Resolved,
  latestReplyMs: number
): Effect.fn.Return<Stepper, never, NodeState | Transport> {
  const state = yield* NodeState
  const transport = yield* Transport
  const { batches = false, members } = transport
  const random = yield* Random.Random
  const clock = yield* Clock.Clock
  const entropyOf = yield* Entropy.make
  const journal = yield* Journal.Journal
  const hasJournal = journal !== Journal.none
  const perStepParts = hasJournal ? parts.parts.filter(({ persistence }) => persistence?.perStep === true) : []
  let time = Time.start(clock, (yield* Ref.get(state)).time)

  /** Derives the next `msg_id` from the clock, so that a restarted node never reuses an id. */
  const seedMessageIds = Ref.update(state, (before) =>
    update(before, { nextId: Math.max(before.nextId, CallIds.seedFromClock(Math.max(before.time, time.read().now))) })
  )
  if (hasJournal || members !== undefined) yield* seedMessageIds

  const lifecycle = yield* Lifecycle.Current
  const signalReplayed = lifecycle === undefined ? Effect.void : Deferred.succeed(lifecycle.replayed, undefined)
  if ((yield* Ref.get(state)).identity !== undefined) yield* signalReplayed

  const failure = yield* Deferred.make<never>()
  const appendRecords = (before: State, after: State, perStepRecords: PerStepRecords | undefined): void => {
    try {
      journal.note(Replay.recordsOf(before, after, parts, perStepRecords))
    } catch (thrown) {
      // Any other exception is left to the caller of the step, because the caller of a `tell` or `ask` may handle it.
      if (thrown instanceof Replay.ReservedField) Deferred.doneUnsafe(failure, Effect.die(thrown))
      throw thrown
    }
  }

  const awaitFailure = Deferred.await(failure)
  const hasFailed = (): boolean => Deferred.isDoneUnsafe(failure)

  /**
   * Like a race of `work` with the failure. But the fiber of `work` stays until its children have ended, so that a
   * delivery that a transport's `send` has started with `forkChild` does not end with the node.
   */
  const raceWithFailure = <E, R>(work: Effect.Effect<void, E, R>): Effect.Effect<void, E, R> =>
    Effect.flatMap(Deferred.make<void, E>(), (done) =>
      Effect.acquireUseRelease(
        Effect.forkChild(Effect.awaitAllChildren(Deferred.into(work, done)), { startImmediately: true }),
        () => Effect.raceFirst(awaitFailure, Deferred.await(done)),
        (fiber, exit) => (Exit.isSuccess(exit) ? Effect.void : Fiber.interrupt(fiber))
      )
    )

  const takeStep = (input: Step.Input, notBeforeMs: number): Effect.Effect<Taken> =>
    Ref.modify(state, (before): [Taken, State] => {
      const { now, wall } = time.read()
      const [after, turn, perStepRecords] = Step.step(before, input, {
        parts,
        now: Math.max(now, before.time, notBeforeMs),
        wall,
        random,
        entropyOf,
        latestReplyMs,
        batches,
        perStepParts
      })
      // The records are queued inside `Ref.modify`. Code that reads the new state and then waits for `journal.synced`
      // relies on the state's records being in the queue already.
      if (hasJournal) appendRecords(before, after, perStepRecords)
      return [{ before, after, turn }, after]
    })

  return {
    hasFailed,
    supervise: (work) => Effect.tapDefect(work, (thrown) => Deferred.die(failure, thrown)),
    // An interruption ends the race before the graceful shutdown runs, so a failure in that shutdown is rethrown.
    untilFailure: (work) => Effect.onInterrupt(raceWithFailure(work), () => (hasFailed() ? awaitFailure : Effect.void)),
    step: (input, notBeforeMs = 0) => Effect.suspend(() => (hasFailed() ? awaitFailure : takeStep(input, notBeforeMs))),
    recover: Effect.fnUntraced(function* (node) {
      if (!hasJournal || (yield* Ref.get(state)).identity !== undefined) return
      time = Time.start(clock, (yield* Replay.replay(journal, node, state, parts, transport)).time)
      yield* seedMessageIds
      yield* signalReplayed
    }),
    nowMs: () => time.read().exact
  }
})
