/** The configuration that `Gossip.layer` and `ReplicatedMap.layer` bring with them. */
import * as Layer from "effect/Layer"
import { Peers } from "../gossip/Peers.ts"
import { Publish, Settings } from "../gossip/Settings.ts"
import * as SetupWarnings from "../runtime/parts/SetupWarnings.ts"

/** Provides the defaults to the `layerNoDeps` of the named service. A user who provides others gets a warning. */
export const provide = <A, R>(
  layerNoDeps: Layer.Layer<A, never, R>,
  service: string
): Layer.Layer<A, never, Exclude<R, Peers | Settings>> =>
  SetupWarnings.declareShadowed(
    Layer.provide(layerNoDeps, [Peers.layer, Settings.layer(), Layer.succeed(Publish, true)]),
    {
      services: [Peers, Settings, Publish],
      warning:
        `${service}.layer brings its own Settings and Peers, and ignores those that you have provided: ` +
        `use Layer.provide(${service}.layerNoDeps, [settings, peers]) instead`
    }
  )
