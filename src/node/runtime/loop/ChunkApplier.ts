/** Applies the steps on chunks of input lines, for a transport that allows batching. */
import * as Effect from "effect/Effect"
import type { Lines } from "../step/Step.ts"
import type { Apply } from "./Applier.ts"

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
export const make = (apply: Apply, dispatch: (input: Lines) => Effect.Effect<void>): Apply => {
  let unsyncedSteps = 0
  return (taken) => {
    const hasNoOutputs = taken.turn.messages.length + taken.turn.actions.length === 0
    unsyncedSteps = hasNoOutputs && unsyncedSteps < maxUnsyncedSteps ? unsyncedSteps + 1 : 0
    const { unread: lines = [] } = taken.turn
    const applied = apply(taken, unsyncedSteps === 0)
    if (lines.length === 0) return applied
    return Effect.flatMap(Effect.andThen(applied, Effect.yieldNow), () => dispatch({ _tag: "Lines", lines }))
  }
}
