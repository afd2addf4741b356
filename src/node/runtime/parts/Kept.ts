/**
 * Keeps `kept`, the former name of a component's field `persistence`, working.
 *
 * The gossip component has both fields. A user's program may copy that component with a spread and replace either
 * field, and the replacement must take effect.
 */
import type { Persistence } from "../contract/Registry.ts"

/**
 * The key under which a component remembers its original persistence. A spread copies this field too, so comparing with
 * it shows which of the two names a program has replaced.
 */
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
