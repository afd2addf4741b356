/** The map of a standalone node, in the process and on the clock of a test. */
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Node from "../../../src/node/runtime/loop/Node.ts"
import { ReplicatedMap } from "../../../src/service/map/ReplicatedMap.ts"
import * as StandaloneTransport from "../../../src/service/StandaloneTransport.ts"

/** Runs the node until the scope closes, and returns its map. */
export const startMap = Effect.gen(function* () {
  const service = yield* Deferred.make<ReplicatedMap["Service"]>()
  const parts = Layer.provide(Layer.effectDiscard(Deferred.into(ReplicatedMap, service)), ReplicatedMap.layer)
  yield* Effect.forkScoped(Effect.provide(Node.run(parts), StandaloneTransport.layer("n0")))
  return yield* Deferred.await(service)
})
