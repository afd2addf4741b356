/**
 * How the layers of `Gossip` and `ReplicatedMap` get their settings and peers, and warn of those that they ignore. In
 * both functions, `service` is the name of the layer's class.
 */
import * as Arr from "effect/Array"
import * as Context from "effect/Context"
import * as Layer from "effect/Layer"
import { Peers } from "../gossip/Peers.ts"
import { Publish, Settings } from "../gossip/Settings.ts"
import { withCheck } from "../runtime/parts/SetupWarnings.ts"

const configurationIn = (context: Context.Context<never>): ReadonlyArray<unknown> => [
  Context.getOrUndefined(context, Peers),
  Context.getOrUndefined(context, Settings),
  Context.getOrUndefined(context, Publish)
]

/** Makes a layer warn if it occurs with different configurations. Effect builds it with only one of them. */
export const warnOfConflict =
  (service: string) =>
  <A, R>(layerNoDeps: Layer.Layer<A, never, R>): Layer.Layer<A, never, R> =>
    withCheck(layerNoDeps, {
      fails: (provided) => provided.length > 1 && Arr.dedupe(provided.map(configurationIn)).length > 1,
      warning:
        `this node has ${service} twice, with different Settings or Peers, and ignores one of the two: ` +
        `use one ${service}.layerNoDeps in place of every ${service}.layer`
    })

/** Provides the default configuration to a layer. A user who provides another one gets a warning. */
export const provideDefaults =
  (service: string) =>
  <A, R>(layerNoDeps: Layer.Layer<A, never, R>): Layer.Layer<A, never, Exclude<R, Peers | Settings>> =>
    withCheck(Layer.provide(layerNoDeps, [Peers.layer, Settings.layer(), Layer.succeed(Publish, true)]), {
      fails: (provided, ofNode) => [...provided, ofNode].flatMap(configurationIn).some((own) => own !== undefined),
      warning:
        `${service}.layer brings its own Settings and Peers, and ignores those that you have provided: ` +
        `use Layer.provide(${service}.layerNoDeps, [settings, peers]) instead`
    })
