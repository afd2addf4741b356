/** What the clients of Maelstrom's services take from the layer that builds them. */
import * as Effect from "effect/Effect"
import * as Placement from "../runtime/setup/Placement.ts"
import * as Rpc from "../runtime/loop/Rpc.ts"

/**
 * Returns the function that gives a call the `Rpc` of the client's layer. If a `CallTimeout` was provided to that
 * layer, the call gets it too, unless the caller was provided one of its own.
 */
export const bindRpc: Effect.Effect<<A, E>(call: Effect.Effect<A, E, Rpc.Rpc>) => Effect.Effect<A, E>, never, Rpc.Rpc> =
  Effect.zipWith(Rpc.Rpc, Placement.findProvided(Rpc.CallTimeout), (rpc, ofClient) => (call) => {
    const bound = Effect.provideService(call, Rpc.Rpc, rpc)
    if (ofClient === undefined) return bound
    return Effect.flatMap(Placement.findProvided(Rpc.CallTimeout), (ofCaller) =>
      Effect.provideService(bound, Rpc.CallTimeout, ofCaller ?? ofClient)
    )
  })
