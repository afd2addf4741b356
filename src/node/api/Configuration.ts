/**
 * How the layers of `Gossip` and `ReplicatedMap` get their settings and peers, and warn of those that they ignore. In
 * all functions, `service` is the name of the layer's class.
 */
import * as Arr from "effect/Array"
import * as Context from "effect/Context"
import * as Layer from "effect/Layer"
import { Peers } from "../gossip/Peers.ts"
import { Configurable, MaxMemoryMb, Publish, Settings } from "../gossip/Settings.ts"
import { type Check, withChecks } from "../runtime/diagnostics/SetupWarnings.ts"

const configurationIn = (context: Context.Context<never>): ReadonlyArray<unknown> => [
  Context.getOrUndefined(context, Peers),
  Context.getOrUndefined(context, Settings),
  Context.getOrUndefined(context, Publish)
]

/** Checks whether a layer occurs with different configurations. Effect builds it with only one of them. */
const conflictCheck = (service: string): Check => ({
  fails: (provided) => provided.length > 1 && Arr.dedupe(provided.map(configurationIn)).length > 1,
  warning:
    `this node has ${service} twice, with different Settings or Peers, and ignores one of the two: ` +
    `use one ${service}.layerNoDeps in place of every ${service}.layer`
})

/** Checks whether a reference was merged beside the layers, so that none of them sees its value. */
const mergedCheck = <A>(name: string, reference: Context.Reference<A>): Check => ({
  fails: (provided, ofNode, aroundNode) => {
    const seen = new Set(provided.map((context) => Context.get(context, reference)))
    // A layer that was provided a value of its own has no use for the merged value.
    return seen.has(Context.get(aroundNode, reference)) && !seen.has(Context.get(ofNode, reference))
  },
  warning:
    `the node ignores the ${name} that you have merged beside its parts: ` +
    `use Layer.provide(parts, Layer.succeed(${name}, value)) instead of Layer.merge`
})

/** The set and the map share these checks, because a value may be meant for only one of the two. */
const mergedChecks = [
  mergedCheck("Configurable", Configurable),
  mergedCheck("MaxMemoryMb", MaxMemoryMb),
  mergedCheck("Publish", Publish)
]

/** Makes a layer warn of a configuration that does not reach it. */
export const warnOfIgnored =
  (service: string) =>
  <A, R>(layerNoDeps: Layer.Layer<A, never, R>): Layer.Layer<A, never, R> =>
    withChecks(layerNoDeps, conflictCheck(service), ...mergedChecks)

/** Provides the default configuration to a layer. A user who provides another one gets a warning. */
export const provideDefaults =
  (service: string) =>
  <A, R>(layerNoDeps: Layer.Layer<A, never, R>): Layer.Layer<A, never, Exclude<R, Peers | Settings>> =>
    withChecks(Layer.provide(layerNoDeps, [Peers.layer, Settings.layer(), Layer.succeed(Publish, true)]), {
      fails: (provided, ofNode) => [...provided, ofNode].flatMap(configurationIn).some((own) => own !== undefined),
      warning:
        `${service}.layer brings its own Settings and Peers, and ignores those that you have provided: ` +
        `use Layer.provide(${service}.layerNoDeps, [settings, peers]) instead`
    })
