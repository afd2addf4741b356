/**
 * The names of the nodes of a cluster, in tests and in simulations.
 *
 * Clients and services take part under names of their own, which no node may have.
 */
import * as Effect from "effect/Effect"
import type { NodeId } from "../../protocol/Message.ts"
import { InvalidOptions } from "./ClusterError.ts"

/** The names that Maelstrom gives so many nodes: n0, n1, … */
export const numbered = (count: number): ReadonlyArray<NodeId> =>
  Array.from({ length: count }, (_, index) => `n${index}`)

const isClient = (name: NodeId): boolean => /^c\d+$/.test(name)

const refuse = (text: string) => Effect.fail(new InvalidOptions({ message: `nodes: ${text}` }))

/** Fails if there is no node, or if a node has a name that it must not have. */
export const validate = Effect.fnUntraced(function* (names: ReadonlyArray<NodeId>, services: ReadonlyArray<NodeId>) {
  if (names.length === 0) return yield* refuse("there are none; a cluster has at least one")
  const before = new Set<NodeId>()
  for (const name of names) {
    if (name === "") return yield* refuse("a name is empty; name the node n0, for example")
    if (before.has(name)) return yield* refuse(`two are named ${name}; give one of them another name`)
    if (isClient(name))
      return yield* refuse(`${name} is the name of a client, as is every c with a number; choose another`)
    if (services.includes(name)) return yield* refuse(`${name} is the name of a service; choose another`)
    before.add(name)
  }
})
