/** Applies the steps on chunks of input lines, for a transport that allows batching. */
import * as Effect from "effect/Effect"
import * as Journal from "../persistence/Journal.ts"
import * as Lifecycle from "../setup/Lifecycle.ts"
import type { Lines } from "../step/Step.ts"
import type { Apply } from "./Applier.ts"
import type { ApplyPipelined } from "./PipelinedApplier.ts"
import type { Taken } from "./Stepper.ts"

/**
 * How many steps in a row may skip waiting for the journal. The next step waits, so that a slow disk causes
 * backpressure.
 */
const maxUnsyncedSteps = 32

/**
 * Makes the function that applies a step on input lines, and then dispatches the lines that the step left unread. A
 * step without messages and actions acknowledges nothing to anyone, so it need not wait for the fsync. A later commit
 * syncs its records.
 */
export const make = Effect.fnUntraced(function* (
  apply: Apply,
  applyPipelined: ApplyPipelined,
  dispatch: (input: Lines) => Effect.Effect<void>
): Effect.fn.Return<(taken: Taken, input: Lines) => Effect.Effect<void>> {
  const hasJournal = (yield* Journal.Journal) !== Journal.none
  const isStopping = yield* Lifecycle.makeIsStopping
  let unsyncedSteps = 0
  const applyBeforeReadingOn = (taken: Taken): Effect.Effect<void> => {
    const hasNoOutputs = taken.turn.messages.length + taken.turn.actions.length === 0
    unsyncedSteps = hasNoOutputs && unsyncedSteps < maxUnsyncedSteps ? unsyncedSteps + 1 : 0
    return apply(taken, unsyncedSteps === 0)
  }
  return (taken, { lines }) => {
    const applied = hasJournal && isStopping() ? applyPipelined(taken, lines) : applyBeforeReadingOn(taken)
    const { unread = [] } = taken.turn
    if (unread.length === 0) return applied
    return Effect.flatMap(Effect.andThen(applied, Effect.yieldNow), () => dispatch({ _tag: "Lines", lines: unread }))
  }
})
