/**
 * The time limits of a leaving node that stores the rest of its input. A slow disk may take as long as it needs, so
 * these limits count only the time between commits.
 */
import * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import * as Ref from "effect/Ref"
import type { Keeper } from "../persistence/Journal.ts"
import type { State } from "../step/State.ts"

/** A node's end may need three commits in a row: for its input, for a last tick, and for its last step. */
const commitCount = 3

/**
 * Sleeps for `duration` in slices, and waits for the disk between the slices. The number of slices is fixed, because a
 * node that journals a record every second may never let a slow disk become idle.
 */
export const sleepBetweenCommits = Effect.fnUntraced(function* (duration: Duration.Input, journal: Keeper) {
  const slice = Effect.sleep(Duration.toMillis(duration) / (commitCount + 1))
  // A wait begins a commit. If it came first, the last step's records would miss that commit, and need another.
  yield* slice
  for (let commit = 0; commit < commitCount; commit++) {
    yield* journal.synced
    yield* slice
  }
})

/**
 * Waits until the node has read no line for two grace periods. One is not enough, because a transport may hold the
 * reader up for that long before it gives up on a frozen server.
 */
const awaitIdleReader = Effect.fnUntraced(function* (awaitGrace: Effect.Effect<void>, state: Ref.Ref<State>) {
  for (let idlePeriods = 0; idlePeriods < 2;) {
    const linesBefore = (yield* Ref.get(state)).lines
    yield* awaitGrace
    idlePeriods = (yield* Ref.get(state)).lines === linesBefore ? idlePeriods + 1 : 0
  }
})

/**
 * Ends the input, and then waits for one grace period, or until the reader is idle. This bounds the shutdown if a
 * program's wrapper around `incoming` keeps the stream open: it may merge in an endless source, or hold lines back.
 */
export const endAndAwaitIdle = (
  endIncoming: Effect.Effect<void>,
  awaitGrace: Effect.Effect<void>,
  state: Ref.Ref<State>
): Effect.Effect<void> => Effect.raceFirst(Effect.andThen(endIncoming, awaitGrace), awaitIdleReader(awaitGrace, state))
