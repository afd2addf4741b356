/**
 * Node names for tests and simulations. The names of clients and services are reserved.
 */
import * as Effect from "effect/Effect"
import type { NodeId } from "../../../node/protocol/Message.ts"
import { InvalidOptions } from "../ClusterError.ts"
import { KeyedRng } from "../Rng.ts"

/** Maelstrom's names for `count` nodes: n0, n1, … */
export const numbered = (count: number): ReadonlyArray<NodeId> =>
  Array.from({ length: count }, (_, index) => `n${index}`)

/**
 * The names of the nodes of a run. The membership protocol arranges nodes in a ring by the hashes of their names, so
 * with random names each seed tests a different ring.
 */
export const of = (run: {
  readonly node_count: number
  readonly random_names?: boolean
  readonly seed: number
}): ReadonlyArray<NodeId> => {
  const names = numbered(run.node_count)
  if (run.random_names !== true) return names
  const random = new KeyedRng(run.seed, "names")
  return names.map((name) => `${name}-${random.nextDoubleUnsafe().toString(36).slice(2, 6)}`)
}

const isClient = (name: NodeId): boolean => /^c\d+$/.test(name)

const refuse = (text: string) => Effect.fail(new InvalidOptions({ message: `nodes: ${text}` }))

/** Fails if there is no node, or if a name is empty, duplicated or reserved. */
export const validate = Effect.fnUntraced(function* (names: ReadonlyArray<NodeId>, services: ReadonlyArray<NodeId>) {
  if (names.length === 0) return yield* refuse("there are none; a cluster has at least one")
  const seen = new Set<NodeId>()
  for (const name of names) {
    if (name === "") return yield* refuse("a name is empty; name the node n0, for example")
    if (seen.has(name)) return yield* refuse(`two are named ${name}; give one of them another name`)
    if (isClient(name))
      return yield* refuse(`${name} is the name of a client, as is every c with a number; choose another`)
    if (services.includes(name)) return yield* refuse(`${name} is the name of a service; choose another`)
    seen.add(name)
  }
})
