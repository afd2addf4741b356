/** Applies the steps on chunks of input lines, for a transport that allows batching. */
import * as Effect from "effect/Effect"
import type { Lines } from "../step/Step.ts"
import type { Apply } from "./Applier.ts"
import type { Taken } from "./Stepper.ts"

/**
 * How many steps in a row may skip waiting for the journal. The next step waits, so that a slow disk causes
 * backpressure.
 */
const maxUnsyncedSteps = 32

/** Whether a node catches up with its peers in this step, or falls behind them. */
const catchesUpOrFallsBehind = ({ after, before }: Taken): boolean => {
  if (after.availability === before.availability) return false
  const states = new Set([before, after].map(({ availability }) => availability?.readiness.state))
  return states.has("current") && (states.has("catching-up") || states.has("isolated"))
}

/**
 * Makes the function that applies a step on input lines, and then dispatches the lines that the step left unread. A
 * step without messages and actions acknowledges nothing to anyone, so it need not wait for the fsync. A later commit
 * syncs its records. A step in which the node catches up or falls behind waits even so. That is not needed for safety,
 * but without the wait a simulation with disks would give other results for the same seed.
 */
export const make = (apply: Apply, dispatch: (input: Lines) => Effect.Effect<void>): Apply => {
  let unsyncedSteps = 0
  return (taken) => {
    const hasNoOutputs = taken.turn.messages.length + taken.turn.actions.length === 0 && !catchesUpOrFallsBehind(taken)
    unsyncedSteps = hasNoOutputs && unsyncedSteps < maxUnsyncedSteps ? unsyncedSteps + 1 : 0
    const { unread: lines = [] } = taken.turn
    const applied = apply(taken, unsyncedSteps === 0)
    if (lines.length === 0) return applied
    return Effect.flatMap(Effect.andThen(applied, Effect.yieldNow), () => dispatch({ _tag: "Lines", lines }))
  }
}
