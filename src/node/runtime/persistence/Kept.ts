/**
 * `kept` is the former name of a component's `persistence`. A released component has both, and a program may spread it and replace either.
 */
import type { Persistence } from "../parts/Registry.ts"

/** A spread copies it, and so tells which of the two names a program has changed. */
const original = Symbol("the persistence that both names had")

interface Names<State> {
  readonly persistence?: Persistence<State>
  readonly kept?: Persistence<State>
  readonly [original]?: Persistence<State>
}

/** The fields of a component that offers its persistence under both names. */
export const underBothNames = <State>(persistence: Persistence<State>): Names<State> => ({
  persistence,
  kept: persistence,
  [original]: persistence
})

/** The persistence of a component. If a program has set both names, `persistence` wins. */
export const persistenceOf = <State>(names: Names<State>): Persistence<State> | undefined =>
  names.persistence === names[original] ? names.kept : names.persistence
