/**
 * The playground's node. It is the component of `Gossip.layer`, without that layer's services and its handler of
 * `gossip_status`, which nothing in the page uses. That keeps the page small.
 */
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import { type Options, peerLayers } from "../../node/api/Parts.ts"
import { Peers } from "../../node/gossip/Peers.ts"
import * as Settings from "../../node/gossip/Settings.ts"
import { make } from "../../node/replication/Component.ts"
import { Publish, read as readOptions } from "../../node/replication/Options.ts"
import * as Component from "../../node/runtime/parts/Component.ts"

/** The parts of a node with these options. */
export const parts = ({ peers, profile, publish = false, settings }: Options) =>
  Layer.effectDiscard(
    Effect.gen(function* () {
      const changed = Settings.change(Settings.profiles[profile], settings)
      yield* Component.register(make(changed, yield* Peers, yield* readOptions))
    })
  ).pipe(Layer.provide([peerLayers[peers], Layer.succeed(Publish, publish)]))
