/**
 * Nodes that build on gossip: a set is gossip under other names, and a counter is a set of additions. Each addition has a random
 * number, so that no two are the same value.
 */
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import { Gossip } from "../../gossip/Gossip.ts"
import * as Handler from "../../node/Handler.ts"
import type { Value } from "../../protocol/Value.ts"
import * as Counter from "../workload/Counter.ts"
import * as GSet from "../workload/GSet.ts"

/** Adds a value to gossip. This cannot fail, because the schema of the request takes only values that gossip can carry. */
const spread = (value: Value) => Gossip.use(({ add }) => Effect.orDie(add(value)))

const known = Gossip.use((gossip) => gossip.known)

/** A set that only grows, beside gossip, whose `read` it replaces. */
export const gSet = Layer.merge(
  Handler.layer({
    request: GSet.Add,
    sends: [GSet.AddOk],
    handle: ({ element }, { reply }) => Effect.as(spread(element), [reply({ type: "add_ok" })])
  }),
  Handler.layer({
    request: GSet.Read,
    sends: [GSet.ReadOk],
    override: true,
    handle: (_, { reply }) => Effect.map(known, (value) => [reply({ type: "read_ok", value })])
  })
)

/** What an addition adds: `[node, a number drawn for it, delta]`. */
const deltaOf = (addition: Value): number => (Array.isArray(addition) ? Number(addition[2]) : 0)

/** A counter for numbers of either sign, beside gossip, whose `read` it replaces. */
export const counter = Layer.merge(
  Handler.layer({
    request: Counter.Add,
    sends: [Counter.AddOk],
    handle: ({ delta }, { random, reply, self }) =>
      Effect.as(spread([self, random.nextIntUnsafe(), delta]), [reply({ type: "add_ok" })])
  }),
  Handler.layer({
    request: Counter.Read,
    sends: [Counter.ReadOk],
    override: true,
    handle: (_, { reply }) =>
      Effect.map(known, (additions) => [
        reply({ type: "read_ok", value: additions.reduce<number>((sum, addition) => sum + deltaOf(addition), 0) })
      ])
  })
)
