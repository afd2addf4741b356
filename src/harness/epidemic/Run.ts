/**
 * Runs `spread` in slices, so that a long run can show its progress, and can be interrupted.
 */
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import { Forwarding } from "../../node/gossip/Forwarding.ts"
import { Peers } from "../../node/gossip/Peers.ts"
import { Cluster, type Slice } from "./Cluster.ts"
import type { Resolved } from "./Options.ts"

/** A slice takes about a tenth of a second. */
const eventsPerSlice = 500_000

/** Sends all values, with the `Peers` and the `Forwarding` that are provided, if any. Dies on a defect of either. */
export const run = Effect.fnUntraced(function* (options: Resolved, onSlice: (slice: Slice) => Effect.Effect<void>) {
  const standard = yield* Effect.provide(Peers, options.topology === "total" ? Peers.layer : Peers.layerTopology)
  const cluster = new Cluster(options, standard, {
    peers: Option.getOrUndefined(yield* Effect.serviceOption(Peers)),
    policy: Option.getOrUndefined(yield* Effect.serviceOption(Forwarding))
  })
  while (true) {
    const slice = cluster.advance(eventsPerSlice)
    yield* onSlice(slice)
    if (slice.progress === 1) return slice.curve
    yield* Effect.yieldNow
  }
})
