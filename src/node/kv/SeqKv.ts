/**
 * Maelstrom's `seq-kv`: a sequentially consistent key-value store, whose reads may be stale.
 *
 * The store keeps its last 32 states. It handles a request as follows:
 *
 * 1. It chooses a state at random, from the last state that the sender saw up to the newest state, inclusive.
 * 2. It tries the request on that state. If the request changes nothing there, the store replies with that result. This
 *    holds for a read, but also for a failed `cas`, and for a `write` of the value that the key had in that state.
 * 3. Otherwise it applies the request to the newest state.
 *
 * So clients read their own writes. Reads are also monotonic, unless the client is 32 or more states behind: as in
 * Maelstrom, a read may then return an older state than the client's previous read did. To force a fresh read, first
 * write to a key that only you use, with a value that this key has never had.
 *
 * @module
 * @since 0.1.0
 */
import * as Context from "effect/Context"
import * as HashMap from "effect/HashMap"
import * as Layer from "effect/Layer"
import * as Option from "effect/Option"
import type { NodeId } from "../protocol/Message.ts"
import type { Value } from "../protocol/Value.ts"
import * as KeyValue from "./KeyValue.ts"
import * as Kv from "./Kv.ts"
import * as Service from "./Service.ts"
import { randomIndex } from "../runtime/environment/RandomIndex.ts"

/**
 * How many states the store keeps, the newest included.
 *
 * @category constants
 * @since 0.1.0
 */
export const maxStates = 32

/**
 * The state of the service. Versions of the store are numbered from 0 in order of creation.
 *
 * @category models
 * @since 0.1.0
 */
export interface State {
  /** The most recent versions, at most {@link maxStates}, oldest first. */
  readonly states: ReadonlyArray<KeyValue.Store>
  /** The number of the newest version. */
  readonly newest: number
  /** The number of the version that each sender saw last. */
  readonly seen: HashMap.HashMap<NodeId, number>
}

/**
 * The server side.
 *
 * @category instances
 * @since 0.1.0
 */
export const service = Service.make({
  name: "seq-kv",
  requests: KeyValue.Requests,
  initial: { states: [KeyValue.empty], newest: 0, seen: HashMap.empty() },
  step: ({ newest, seen, states }: State, { body, from }, random): readonly [State, KeyValue.Reply] => {
    const earliest = Option.getOrElse(HashMap.get(seen, from), () => 0)
    const age = randomIndex(random, newest - earliest + 1)
    // Maelstrom keeps the versions in a ring buffer. If the chosen version has been evicted, the request sees the
    // version that overwrote its slot.
    const drawn = states.at(-1 - (age % states.length)) ?? KeyValue.empty
    const [tried, reply] = KeyValue.step(drawn, body)
    if (tried === drawn) return [{ states, newest, seen: HashMap.set(seen, from, newest - age) }, reply]
    const [next, replyNow] = KeyValue.step(states.at(-1) ?? KeyValue.empty, body)
    return [
      {
        states: [...states, next].slice(-maxStates),
        newest: newest + 1,
        seen: HashMap.set(seen, from, newest + 1)
      },
      replyNow
    ]
  }
})

/**
 * The client of `seq-kv`. Keys and values are any JSON; `Kv.schema` gives them types.
 *
 * Reads may be stale: `readOption` may miss a key that exists.
 *
 * @example
 * ```ts
 * import * as assert from "node:assert/strict"
 * import * as Effect from "effect/Effect"
 * import { SeqKv } from "maelstrom-gossip"
 *
 * const program = Effect.gen(function* () {
 *   const kv = yield* SeqKv.SeqKv
 *   yield* kv.createIfAbsent("colour", "red")
 *   yield* kv.cas("colour", "red", "blue")
 *   assert.equal(yield* kv.update("visits", (n) => Number(n) + 1, { initial: 0 }), 1)
 * })
 *
 * // In a node, `SeqKv.layer` calls the real service. This test uses a service in memory.
 * await Effect.runPromise(Effect.provide(program, SeqKv.SeqKv.layerMemory))
 * ```
 *
 * @category services
 * @since 0.1.0
 */
export class SeqKv extends Context.Service<SeqKv, Kv.Kv<Value, Value>>()("maelstrom-gossip/services/SeqKv") {
  /** Calls the service over the network. */
  static readonly layer = Layer.effect(SeqKv, Kv.make(service.name))
  /**
   * A private in-memory service, initially empty, for tests of at most one node. It takes its randomness from `Random`.
   * `TestCluster` and the simulator share one service among all nodes: use `layer` there.
   */
  static readonly layerMemory = Layer.provide(SeqKv.layer, Service.layerRpc(service))
}
