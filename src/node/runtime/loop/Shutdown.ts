/**
 * The graceful shutdown of a node that is interrupted. First the node's parts drain: they hand their unreplicated
 * writes to peers, while the node keeps reading its input. Then the node takes its last step.
 */
import * as Data from "effect/Data"
import type * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Fiber from "effect/Fiber"
import * as Ref from "effect/Ref"
import type { Dispatcher } from "./Dispatcher.ts"
import * as EndOfInput from "./EndOfInput.ts"
import * as Journal from "../persistence/Journal.ts"
import * as Lifecycle from "../setup/Lifecycle.ts"
import { NodeState, type State } from "../step/State.ts"
import { peersOf } from "../transport/Identity.ts"
import { Transport } from "../transport/Transport.ts"
import * as RemainingInput from "./RemainingInput.ts"
import type { Stepper } from "./Stepper.ts"

/**
 * A node without a disk has shut down with writes that no remaining node has acknowledged.
 *
 * @category errors
 * @since 0.10.0
 */
export class Undelivered extends Data.TaggedError("Undelivered")<{ readonly count: number }> {
  override get message(): string {
    // Several peers may have counted the same write.
    const writes = this.count === 1 ? "1 write" : `up to ${this.count} writes`
    return (
      `${writes} may be lost: this node has no data folder, and no node that stays has acknowledged a copy; ` +
      "give it a data folder, stop the nodes with a disk last, or make it standalone if it is meant to have no peers"
    )
  }
}

const pollInterval = "2 millis"

/**
 * A node with a disk drains for at least this long if a peer may have no disk. That peer may have got the same SIGTERM,
 * and its last writes survive only if this node still stores them. The wait counts towards the grace period.
 */
const lingerMs = 400

const mayHavePeerInMemory = ({ identity }: State): boolean =>
  peersOf(identity).some(({ isDurable }) => isDurable !== true)

/** How long storing the remaining input may take before the log says what the node waits for. */
const noticeDelayMs = 1000

/**
 * Runs `reading` until the input ends. If it is interrupted first, the node drains and then takes its last step, and
 * each of these may take up to `grace`. For a node without a disk, `grace` does not limit the drain: its parts stop
 * draining by themselves once they make no progress. Before its last step, a node with a disk stores the rest of its
 * input and answers what it has stored, however long its commits take: clients wait for these answers, and the input
 * may hold the only copy of a peer's write. A node that fails stops at once, also during the shutdown.
 */
export const gracefully = Effect.fnUntraced(function* <E>(
  reading: Effect.Effect<void, E>,
  { hasFailed, nowMs, supervise, untilFailure }: Stepper,
  dispatcher: Dispatcher,
  grace: Duration.Input
) {
  const state = yield* NodeState
  const journal = yield* Journal.Journal
  const { endIncoming } = yield* Transport
  const isDurable = journal !== Journal.none
  const drain = Effect.fnUntraced(function* (untilMs: number) {
    yield* Lifecycle.beginStop
    yield* dispatcher.dispatch({ _tag: "Drain", isDurable })
    while ((yield* Ref.get(state)).health?.isDraining === true) yield* Effect.sleep(pollInterval)
    if (nowMs() < untilMs) yield* Effect.sleep(untilMs - nowMs())
  })
  /** A phase runs in a detached fiber, so that the pending interruption of the node does not stop it. */
  const runPhase = (phase: Effect.Effect<unknown>, limit: Effect.Effect<unknown>) =>
    Effect.flatMap(Effect.forkDetach(untilFailure(supervise(Effect.asVoid(phase)))), (fiber) =>
      Effect.andThen(Effect.raceFirst(Fiber.await(fiber), limit), Fiber.interrupt(fiber))
    )
  const finish = Effect.fnUntraced(function* (reader: Fiber.Fiber<void, E>, commit: Fiber.Fiber<void>) {
    // It ends when the journal fails, or after `grace` if the journal cannot report a failure.
    const storeDeadline = yield* Effect.forkScoped(
      isDurable ? (journal.awaitFailed ?? Effect.sleep(grace)) : Effect.never
    )
    const awaitGrace = RemainingInput.sleepBetweenCommits(grace, journal)
    if (isDurable && endIncoming !== undefined) {
      const notice = Effect.logInfo("shutting down: this node is still storing the writes that it has received")
      yield* Effect.forkScoped(Effect.delay(notice, noticeDelayMs))
      const readRest = RemainingInput.endAndAwaitIdle(endIncoming, awaitGrace, state)
      yield* runPhase(Effect.raceFirst(Fiber.await(reader), readRest), Fiber.await(storeDeadline))
    }
    if (commit.pollUnsafe() === undefined) yield* runPhase(Fiber.await(commit), Fiber.await(storeDeadline))
    yield* Fiber.interrupt(reader)
    // The last step waits for the commit of all that was read. Its messages tell the peers what the disk has.
    yield* runPhase(
      EndOfInput.finishWithoutTicks(dispatcher),
      Effect.raceFirst(awaitGrace, Effect.andThen(Fiber.await(storeDeadline), Effect.sleep(grace)))
    )
  })
  const shutDown = Effect.fnUntraced(function* (reader: Fiber.Fiber<void, E>) {
    const beganMs = nowMs()
    const waitsForPeersInMemory = isDurable && mayHavePeerInMemory(yield* Ref.get(state))
    // The reader may hold replies that wait for this commit. They would be lost if it were interrupted earlier.
    const commit = yield* Effect.forkScoped(journal.synced)
    const drainLimit = isDurable ? Effect.sleep(grace) : Fiber.await(reader)
    yield* runPhase(drain(waitsForPeersInMemory ? beganMs + lingerMs : -Infinity), drainLimit)
    yield* finish(reader, commit)
    const undelivered = (yield* Ref.get(state)).health?.undelivered ?? 0
    if (undelivered > 0 && isDurable)
      yield* Effect.logInfo(`writes that may be on this node's disk only: ${undelivered}`)
    if (undelivered > 0 && !isDurable) yield* Effect.logError(new Undelivered({ count: undelivered }).message)
  }, Effect.scoped)
  // The reader is supervised because nobody joins it during the drain.
  yield* Effect.acquireUseRelease(Effect.forkScoped(supervise(reading)), Fiber.join, (reader, exit) =>
    Exit.hasInterrupts(exit) && !hasFailed() ? shutDown(reader) : Effect.void
  )
})
