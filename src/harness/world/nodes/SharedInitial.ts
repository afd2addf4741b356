/**
 * Warns if nodes in this process have mutated an `initial` state that they share, or that a restart reuses.
 *
 * Suppose that a component has `initial: new Set()`, and that its step calls `seen.add(value)`. All nodes then hold the
 * same Set, so every node has every value without any message, and a wrong node passes. Likewise, a restarted node
 * gets the Set back with all its values, although it has journaled none. This module records the members of a state at
 * its first use, and compares them when the run ends. It adds no work to a step.
 */
import * as Effect from "effect/Effect"
import * as Predicate from "effect/Predicate"
import type * as Scope from "effect/Scope"
import * as SetupLog from "../../../node/runtime/diagnostics/SetupLog.ts"
import type { Slot } from "../../../node/runtime/contract/Slices.ts"

/**
 * The keys and values of a plain object, array, Set or Map. Other class instances and getters are skipped, because an
 * immutable structure may fill a cache inside them.
 */
const membersOf = (object: object): ReadonlyArray<unknown> => {
  if (Array.isArray(object) || object instanceof Set) return [...object]
  if (object instanceof Map) return [...object.keys(), ...object.values()]
  if (![Object.prototype, null].includes(Object.getPrototypeOf(object))) return []
  return Object.entries(Object.getOwnPropertyDescriptors(object)).flatMap(([key, { value }]) => [key, value])
}

/** The members of every object that is reachable from a state. */
type Snapshot = ReadonlyMap<object, ReadonlyArray<unknown>>

const takeSnapshot = (state: object): Snapshot => {
  const snapshot = new Map([[state, membersOf(state)]])
  // Breadth-first search: the iterator also visits the entries that the loop adds.
  for (const members of snapshot.values()) {
    for (const member of members) {
      if (Predicate.isObjectOrArray(member) && !snapshot.has(member)) snapshot.set(member, membersOf(member))
    }
  }
  return snapshot
}

const hasChanged = (snapshot: Snapshot): boolean =>
  [...snapshot].some(([object, before]) => {
    const after = membersOf(object)
    return after.length !== before.length || after.some((member, index) => !Object.is(member, before[index]))
  })

const warn = (component: string): Effect.Effect<void> =>
  SetupLog.warn(
    `the initial state of the component "${component}" was mutated. Every node starts and restarts with that same ` +
      "object, so changes can reach peers without a message and survive a crash without a journal, and the result " +
      "cannot be trusted. Return a new state from the step, " +
      "such as new Set([...seen, value]) instead of seen.add(value)"
  )

/** Called at each start or restart of a node. Returns the function that records the components of that start. */
export type TrackStart = () => (component: Slot<unknown>) => void

/** Makes the tracker of one cluster. It logs its warnings when the scope closes. */
export const make: Effect.Effect<TrackStart, never, Scope.Scope> = Effect.gen(function* () {
  const firstUses = new WeakMap<object, { readonly start: symbol; readonly snapshot: Snapshot }>()
  /** The snapshots of the states that a later start has reused, each with the names of its components. */
  const reused = new Map<Snapshot, ReadonlySet<string>>()
  yield* Effect.addFinalizer(() => {
    const mutated = [...reused].flatMap(([snapshot, names]) => (hasChanged(snapshot) ? [...names] : []))
    return Effect.forEach(mutated, warn)
  })
  return () => {
    const start = Symbol()
    return ({ initial, name }) => {
      if (!Predicate.isObjectOrArray(initial)) return
      const first = firstUses.get(initial)
      if (first === undefined) firstUses.set(initial, { start, snapshot: takeSnapshot(initial) })
      else if (first.start !== start) reused.set(first.snapshot, new Set(reused.get(first.snapshot)).add(name))
    }
  }
})
