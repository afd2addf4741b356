/** Refuses a component whose `persistence` would lose or alter what the node has acknowledged. */
import * as Effect from "effect/Effect"
import * as Equal from "effect/Equal"
import * as Predicate from "effect/Predicate"
import * as Result from "effect/Result"
import type { Persistence } from "../contract/Registry.ts"
import type { Slot } from "../contract/Slices.ts"
import { refuse } from "../diagnostics/InvalidSetup.ts"

/**
 * Whether `without` and `initial` differ in the persistent part. They may differ in the rest of the state, so only
 * `added` can tell. No node calls `added` on these states, so an exception here is no defect of the component.
 */
const disagreesWithInitial = <State>(persistence: Persistence<State>, initial: State): boolean =>
  Result.try(() => {
    const blank = persistence.without(initial)
    if (Equal.equals(blank, initial)) return false
    const records = persistence.added(blank, initial)
    if (Equal.equals(records, persistence.added(blank, blank))) return false
    // An `added` that compares by reference makes records even for equal contents. These records restore nothing.
    const restored = records.reduce((state, record) => persistence.restore(state, record), blank)
    return !Equal.equals(restored, blank)
  }).pipe(Result.getOrElse(() => false))

/** Dies if the persistence of a component is unsound. The type has `perStep`, but a program may be plain JavaScript. */
export const check = <State>(
  { initial, name }: Slot<State>,
  persistence: Persistence<State>,
  hasJournal: boolean,
  wasReadWithoutJournal: boolean
): Effect.Effect<void> => {
  if (!Predicate.isBoolean(persistence.perStep)) {
    return refuse(
      `the persistence of the component "${name}" must have the field perStep. Write \`perStep: true\` if \`added\` ` +
        "journals the latest event, or `perStep: false` if it journals the whole difference between two states"
    )
  }
  if (hasJournal && wasReadWithoutJournal) {
    return refuse(
      `a layer has read the component "${name}" before its journal was replayed, because that component cannot see ` +
        "the Journal. Provide the Journal around the node, and read in a fiber from Effect.forkScoped"
    )
  }
  return hasJournal && disagreesWithInitial(persistence, initial)
    ? refuse(
        `\`persistence.without\` of the component "${name}" disagrees with its \`initial\`. A replay may begin with ` +
          "either, so let `without` reset the persistent part of the state to what it is in `initial`"
      )
    : Effect.void
}
