/**
 * Maelstrom's `lin-kv`: a linearizable key-value store.
 *
 * There is a single copy of the store, so every request sees all earlier ones.
 *
 * @module
 * @since 0.1.0
 */
import * as Context from "effect/Context"
import * as Layer from "effect/Layer"
import type { Value } from "../protocol/Value.ts"
import * as KeyValue from "./KeyValue.ts"
import * as Kv from "./Kv.ts"
import * as Service from "./Service.ts"

/**
 * The server side. Its state is the store.
 *
 * @category instances
 * @since 0.1.0
 */
export const service = Service.make({
  name: "lin-kv",
  requests: KeyValue.Requests,
  initial: KeyValue.empty,
  step: (store, { body }) => KeyValue.step(store, body)
})

/**
 * The client of `lin-kv`. Keys and values are any JSON; `Kv.schema` gives them types.
 *
 * @category services
 * @since 0.1.0
 */
export class LinKv extends Context.Service<LinKv, Kv.Kv<Value, Value>>()("maelstrom-gossip/services/LinKv") {
  /** Calls the service over the network. */
  static readonly layer = Layer.effect(LinKv, Kv.make(service.name))
  /**
   * A private in-memory service, initially empty, for tests of at most one node. `TestCluster` and the simulator share
   * one service among all nodes: use `layer` there.
   */
  static readonly layerMemory = Layer.provide(LinKv.layer, Service.layerRpc(service))
}
