/**
 * Finds a mutated `initial` state that the nodes in this process share, or that a restart reuses.
 *
 * Suppose that a component has `initial: new Set()`, and that its step calls `seen.add(value)`. All nodes then hold the
 * same Set, so every node has every value without any message, and a wrong node passes. Likewise, a restarted node
 * gets the Set back with all its values, although it has journaled none. This module records the members of each object
 * in an initial state at its first use, and compares them later if a second start of a node has used that object.
 */
import * as Chunk from "effect/Chunk"
import * as Graph from "effect/Graph"
import * as Predicate from "effect/Predicate"
import { isPlain } from "../../../node/protocol/JsonCheck.ts"
import type { NodeId } from "../../../node/protocol/Message.ts"
import { Defect } from "../../../node/runtime/diagnostics/Defect.ts"
import type { Slot } from "../../../node/runtime/contract/Slices.ts"

/** An own field of an object. A getter may return a new value each time, so it counts as undefined. */
const fieldOf = (object: object, name: PropertyKey): unknown => Object.getOwnPropertyDescriptor(object, name)?.value

const membersOfGraph = ({ edges, nodes }: Graph.Snapshot<unknown, unknown, Graph.Kind>): ReadonlyArray<unknown> =>
  [...nodes, ...edges].flatMap((member) => Object.values(member))

/** Makes the function that lists what an object holds. */
const listerOf = (object: object): (() => ReadonlyArray<unknown>) => {
  // A `Chunk` rearranges its fields when it is read.
  if (Array.isArray(object) || object instanceof Set || Chunk.isChunk(object)) return () => [...object]
  if (object instanceof Map) return () => [...object.keys(), ...object.values()]
  // A `Graph` caches whether it has a cycle.
  if (Graph.isGraph(object)) return () => membersOfGraph(Graph.toSnapshot(object))
  if (Predicate.isDate(object)) return () => [object.getTime()]
  if (isPlain(object)) return () => Reflect.ownKeys(object).flatMap((name) => [name, fieldOf(object, name)])
  // An immutable instance of a class may fill a field at its first use, as a cache. So only filled fields count.
  const filled = Reflect.ownKeys(object).filter((name) => Predicate.isNotNullish(fieldOf(object, name)))
  return () => filled.map((name) => fieldOf(object, name))
}

/** An object as it was when a node first started with it. */
interface Snapshot {
  readonly start: symbol
  readonly list: () => ReadonlyArray<unknown>
  readonly members: ReadonlyArray<unknown>
}

/** All clusters share the snapshots, because a mutation also outlasts its test, or its trial of a search. */
const snapshots = new WeakMap<object, Snapshot>()

const snapshotOf = (object: object, start: symbol): Snapshot =>
  snapshots.getOrInsertComputed(object, () => {
    const list = listerOf(object)
    return { start, list, members: list() }
  })

const hasChanged = ({ list, members }: Snapshot): boolean => {
  const now = list()
  return now.length !== members.length || now.some((member, index) => !Object.is(member, members[index]))
}

const errorOf = (component: string): Error =>
  new Error(
    `the initial state of the component "${component}" was mutated. Every node starts and restarts with that same ` +
      "object, so changes reach peers without a message, and survive a crash without a journal. Return a new state " +
      "from the step, such as new Set([...seen, value]) instead of seen.add(value). If the change only fills a " +
      "cache, give each node its own state: Layer.suspend(() => Component.layer({ initial: makeInitial(), … }))"
  )

/** A component of a node. */
interface User {
  readonly node: NodeId
  readonly component: string
}

/** Watches the initial states of one cluster. */
export class Watch {
  /** The objects that several starts have used, each with one of its users. */
  readonly #shared = new Map<Snapshot, User>()
  readonly #reported = new Set<string>()
  readonly #onMutation: (node: NodeId, defect: Defect) => void
  #memberCount = 0
  #stepsSinceCheck = 0

  /** `onMutation` is called at most once for each component. */
  constructor(onMutation: (node: NodeId, defect: Defect) => void) {
    this.#onMutation = onMutation
  }

  /** Called at each start or restart of a node. Returns the function that records the components of that start. */
  trackStart(node: NodeId): (component: Slot<unknown>) => void {
    const start = Symbol()
    return ({ initial, name }) => {
      // Breadth-first search: the iterator also visits the objects that the loop adds.
      const objects = new Set([initial].filter(Predicate.isObjectOrArray))
      for (const object of objects) {
        const snapshot = snapshotOf(object, start)
        if (this.#shared.has(snapshot)) continue
        if (snapshot.start !== start) {
          this.#shared.set(snapshot, { node, component: name })
          this.#memberCount += snapshot.members.length
        }
        for (const member of snapshot.members) if (Predicate.isObjectOrArray(member)) objects.add(member)
      }
    }
  }

  /**
   * Called after each step, because a later step may undo a mutation. A larger state is checked less often, so that a
   * step pays for about one comparison.
   */
  onStep(): void {
    if (++this.#stepsSinceCheck >= this.#memberCount) this.check()
  }

  /** Compares the shared objects with their snapshots now. */
  check(): void {
    this.#stepsSinceCheck = 0
    for (const [snapshot, { component, node }] of this.#shared) {
      if (this.#reported.has(component) || !hasChanged(snapshot)) continue
      this.#reported.add(component)
      this.#onMutation(node, new Defect(`${component}, initial`, errorOf(component)))
    }
  }
}
