/**
 * Maelstrom's `seq-kv`: a sequentially consistent key-value store, whose reads may be stale.
 *
 * The store keeps its last 32 states. A request is first tried on a random state between the last one that its sender
 * saw and the newest, inclusive. If it changes nothing there, that result is the reply, even for a failed `cas` or a
 * `write` of the value that the key had then. Otherwise the request is applied to the newest state.
 *
 * So clients read their own writes. Reads are also monotonic, unless the client is 32 or more states behind: as in
 * Maelstrom, a read may then return an older state than the previous one. To force a fresh read, first write a value to
 * a key of your own that this key has never had.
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
    const age = Math.floor(random.nextDoubleUnsafe() * (newest - earliest + 1))
    // Maelstrom keeps the versions in a ring buffer, so an evicted one resolves to the version that overwrote it.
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
 * // A node reaches the service by `SeqKv.layer`. A test has one in memory.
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
   * A private in-memory service, initially empty, for tests of at most one node. It draws from `Random`. `TestCluster`
   * and the simulator share one service among all nodes: use `layer` there.
   */
  static readonly layerMemory = Layer.provide(SeqKv.layer, Service.layerRpc(service))
}
