/**
 * The map of `serve`, with a memory limit that the fault `low-memory` can lower.
 */
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Options from "../../node/replication/Options.ts"
import { Peers } from "../../node/gossip/Peers.ts"
import { Settings } from "../../node/api/Settings.ts"
import * as Component from "../../node/runtime/parts/Component.ts"
import { component } from "../../service/map/Component.ts"
import { MemoryLimit } from "../world/nodes/MemoryLimit.ts"

/** Adds the map to a simulated node. */
export const layer = Layer.effectDiscard(
  Effect.gen(function* () {
    const options = yield* Options.read
    const limitBytes = yield* MemoryLimit
    const limited = {
      ...options,
      get maxHeapBytes() {
        return Math.min(options.maxHeapBytes, limitBytes())
      }
    }
    yield* Component.register(component(yield* Settings, yield* Peers, limited))
  })
)
