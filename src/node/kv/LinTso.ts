/**
 * Maelstrom's `lin-tso`: a timestamp oracle. It answers every request with the next integer, from 0 up.
 *
 * @module
 * @since 0.1.0
 */
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Schema from "effect/Schema"
import type { CallError } from "../runtime/contract/CallError.ts"
import * as Rpc from "../runtime/loop/Rpc.ts"
import { body, union } from "../protocol/Message.ts"
import * as Client from "./Client.ts"
import * as Service from "./Service.ts"

/**
 * Requests a timestamp.
 *
 * @category schemas
 * @since 0.1.0
 */
export const Ts = body("ts", {})
/**
 * A unique timestamp, greater than all earlier ones.
 *
 * @category schemas
 * @since 0.1.0
 */
export const TsOk = body("ts_ok", { ts: Schema.Int })

/**
 * The server side. Its state is the next timestamp.
 *
 * @category instances
 * @since 0.1.0
 */
export const service = Service.make({
  name: "lin-tso",
  requests: union(Ts),
  initial: 0,
  step: (next: number): readonly [number, typeof TsOk.Type] => [next + 1, { type: "ts_ok", ts: next }]
})

/**
 * The client of `lin-tso`.
 *
 * @category services
 * @since 0.1.0
 */
export class LinTso extends Context.Service<
  LinTso,
  {
    /** A timestamp that is greater than every one issued before this call. */
    readonly next: Effect.Effect<number, CallError>
  }
>()("maelstrom-gossip/services/LinTso") {
  /** Calls the service over the network. */
  static readonly layer = Layer.effect(
    LinTso,
    Effect.map(Client.bindRpc, (withRpc) => ({
      next: Rpc.call(service.name, { type: "ts" }, { sends: Ts, reply: TsOk }).pipe(
        Effect.map(({ ts }) => ts),
        withRpc
      )
    }))
  )
  /**
   * A private in-memory service, starting at 0, for tests of at most one node. `TestCluster` and the simulator share
   * one service among all nodes: use `layer` there.
   */
  static readonly layerMemory = Layer.provide(LinTso.layer, Service.layerRpc(service))
}
