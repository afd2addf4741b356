/**
 * Warns if nodes in this process have mutated an `initial` state that they share.
 *
 * Suppose that a component has `initial: new Set()`, and that its step calls `seen.add(value)`. All nodes then hold the
 * same Set, so every node has every value without any message, and a wrong node passes. This module records the
 * members of such a state when the nodes start, and compares them when the run ends. It adds no work to a step.
 */
import * as Effect from "effect/Effect"
import * as Predicate from "effect/Predicate"
import type * as Scope from "effect/Scope"
import type { NodeId } from "../../../node/protocol/Message.ts"
import * as SetupLog from "../../../node/runtime/parts/SetupLog.ts"
import type { Slot } from "../../../node/runtime/parts/Slices.ts"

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
    `the initial state of the component "${component}" was mutated. The nodes share that object, and saw each ` +
      "other's changes without any message, so the result cannot be trusted. Return a new state from the step, " +
      "such as new Set([...seen, value]) instead of seen.add(value)"
  )

/** Records that a node has added a component. */
export type Track = (node: NodeId, component: Slot<unknown>) => void

/** Makes the tracker of one cluster. It logs its warnings when the scope closes. */
export const make: Effect.Effect<Track, never, Scope.Scope> = Effect.gen(function* () {
  const firstNodes = new WeakMap<object, NodeId>()
  const shared = new Map<object, { readonly names: Set<string>; readonly snapshot: Snapshot }>()
  yield* Effect.addFinalizer(() => {
    const mutated = [...shared.values()].flatMap(({ names, snapshot }) => (hasChanged(snapshot) ? [...names] : []))
    return Effect.forEach(mutated, warn)
  })
  return (node, { initial, name }) => {
    if (!Predicate.isObjectOrArray(initial)) return
    if (!firstNodes.has(initial)) firstNodes.set(initial, node)
    if (firstNodes.get(initial) === node) return
    if (!shared.has(initial)) shared.set(initial, { names: new Set(), snapshot: takeSnapshot(initial) })
    shared.get(initial)?.names.add(name)
  }
})
