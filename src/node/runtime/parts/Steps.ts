/**
 * Composes the steps of a component.
 */
import type { Step } from "./Component.ts"

/** Runs `next` on the state that a step has produced, and returns the outputs of both steps. */
export const andThen = <State, Body>(
  [state, outputs]: Step<State, Body>,
  next: (state: State) => Step<State, Body>
): Step<State, Body> => {
  const [after, more] = next(state)
  return [after, more.length === 0 ? outputs : [...outputs, ...more]]
}
