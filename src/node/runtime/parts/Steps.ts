/**
 * Composes the steps of a component.
 */

/** Runs `next` on the state that a step has produced, and returns the outputs of both steps. */
export const andThen = <State, Output>(
  [state, outputs]: readonly [State, ReadonlyArray<Output>],
  next: (state: State) => readonly [State, ReadonlyArray<Output>]
): readonly [State, ReadonlyArray<Output>] => {
  const [after, more] = next(state)
  return [after, more.length === 0 ? outputs : [...outputs, ...more]]
}

/** Combines several transitions into one that runs them in order. */
export const inOrder =
  <State, Env, Output>(
    ...transitions: ReadonlyArray<(state: State, env: Env) => readonly [State, ReadonlyArray<Output>]>
  ) =>
  (state: State, env: Env): readonly [State, ReadonlyArray<Output>] =>
    transitions.reduce<readonly [State, ReadonlyArray<Output>]>(
      (step, next) => andThen(step, (after) => next(after, env)),
      [state, []]
    )
