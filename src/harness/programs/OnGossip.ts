/**
 * Nodes for the set and counter workloads, built on the gossip component. The `g-set` node exposes gossip's replicated
 * set under that workload's message types. The counter is a set of increments, each tagged with a random number so that
 * equal increments stay distinct.
 */
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import { Gossip } from "../../node/api/Gossip.ts"
import * as Handler from "../../node/runtime/parts/Handler.ts"
import { RequestError } from "../../node/runtime/contract/RequestError.ts"
import type { Value } from "../../node/protocol/Value.ts"
import * as Counter from "../workload/Counter.ts"
import * as GSet from "../workload/GSet.ts"

/** Adds a value to gossip. If gossip refuses it, as in a shutdown, the client gets the code of that refusal. */
const addValue = (value: Value) =>
  Gossip.use(({ add }) => add(value)).pipe(
    Effect.mapError(({ code, message, refusalCode = code }) => new RequestError({ code: refusalCode, text: message }))
  )

const known = Gossip.use((gossip) => gossip.known)

/** A grow-only set. It overrides gossip's `read`. */
export const gSet = Layer.merge(
  Handler.layer({
    request: GSet.Add,
    sends: [GSet.AddOk],
    handle: ({ element }, { reply }) => Effect.as(addValue(element), [reply({ type: "add_ok" })])
  }),
  Handler.layer({
    request: GSet.Read,
    sends: [GSet.ReadOk],
    override: true,
    handle: (_, { reply }) => Effect.map(known, (value) => [reply({ type: "read_ok", value })])
  })
)

/** The delta of an increment, which is stored as `[node, random tag, delta]`. */
const deltaOf = (increment: Value): number => (Array.isArray(increment) ? Number(increment[2]) : 0)

/** A counter that accepts positive and negative deltas. It overrides gossip's `read`. */
export const counter = Layer.merge(
  Handler.layer({
    request: Counter.Add,
    sends: [Counter.AddOk],
    handle: ({ delta }, { random, reply, self }) =>
      Effect.as(addValue([self, random.nextIntUnsafe(), delta]), [reply({ type: "add_ok" })])
  }),
  Handler.layer({
    request: Counter.Read,
    sends: [Counter.ReadOk],
    override: true,
    handle: (_, { reply }) =>
      Effect.map(known, (increments) => [
        reply({ type: "read_ok", value: increments.reduce<number>((sum, increment) => sum + deltaOf(increment), 0) })
      ])
  })
)
