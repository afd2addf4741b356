/**
 * Nodes for the set and counter workloads, built on the gossip component. The `g-set` node exposes gossip's replicated
 * set under that workload's message types. The counter is a set of increments, each tagged with a random number so that
 * equal increments stay distinct.
 */
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Ref from "effect/Ref"
import * as Schema from "effect/Schema"
import { Gossip } from "../../node/api/Gossip.ts"
import * as InitialSyncWait from "../../node/api/InitialSyncWait.ts"
import { setIn } from "../../node/api/Replicas.ts"
import { asGSet, GSet as Store } from "../../node/gossip/data/GSet.ts"
import * as Handler from "../../node/runtime/parts/Handler.ts"
import { RequestError } from "../../node/runtime/contract/RequestError.ts"
import { NodeState } from "../../node/runtime/step/State.ts"
import { Printed } from "../../node/protocol/JsonText.ts"
import * as Message from "../../node/protocol/Message.ts"
import type { Value } from "../../node/protocol/Value.ts"
import * as Counter from "../workload/Counter.ts"
import * as GSet from "../workload/GSet.ts"

/** Adds a value to gossip. If gossip refuses it, as in a shutdown, the client gets the code of that refusal. */
const addValue = (value: Value) =>
  Gossip.use(({ add }) => add(value)).pipe(
    Effect.mapError(({ code, message, refusalCode = code }) => new RequestError({ code: refusalCode, text: message }))
  )

/** Makes the effect that gets gossip's set after the initial sync. `Gossip.known` would copy all values each time. */
const makeGetStore = Effect.zipWith(NodeState, InitialSyncWait.make(setIn), (ref, { after }) =>
  Effect.map(after("read", Ref.get(ref)), (node) => asGSet(setIn(node)?.gossip.store ?? Store.empty))
)

/** A grow-only set. It overrides gossip's `read`. */
export const gSet = Layer.merge(
  Handler.layer({
    request: GSet.Add,
    sends: [GSet.AddOk],
    handle: ({ element }, { reply }) => Effect.as(addValue(element), [reply({ type: "add_ok" })])
  }),
  Layer.unwrap(
    Effect.map(makeGetStore, (getStore) =>
      Handler.layer({
        request: GSet.Read,
        sends: [Message.body("read_ok", { value: Schema.instanceOf(Printed) })],
        override: true,
        handle: (_, { reply }) => Effect.map(getStore, (store) => [reply({ type: "read_ok", value: store.printed() })])
      })
    )
  )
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
  Layer.unwrap(
    Effect.map(makeGetStore, (getStore) => {
      // The sum of the first `count` increments. While a process runs, its set only grows at the end.
      let count = 0
      let sum = 0
      return Handler.layer({
        request: Counter.Read,
        sends: [Counter.ReadOk],
        override: true,
        handle: (_, { reply }) =>
          Effect.map(getStore, (store) => {
            for (const increment of store.valuesFrom(count)) {
              sum += deltaOf(increment)
              count++
            }
            return [reply({ type: "read_ok", value: sum })]
          })
      })
    })
  )
)
