/**
 * How the layers of `Gossip` and `ReplicatedMap` get their settings and peers, and warn of those that they ignore. In
 * all functions, `service` is the name of the layer's class.
 */
import * as Arr from "effect/Array"
import * as Context from "effect/Context"
import * as Layer from "effect/Layer"
import { Peers } from "../gossip/Peers.ts"
import { Configurable, MaxMemoryMb, Publish, Settings } from "../gossip/Settings.ts"
import { type Check, withChecks } from "../runtime/parts/SetupWarnings.ts"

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

/**
 * Checks whether a reference was merged beside a layer, which cannot see it there. If the layer was provided a value of
 * its own, the merged value is meant for another part.
 */
const mergedCheck = <A>(service: string, name: string, reference: Context.Reference<A>): Check => ({
  fails: (provided, ofNode, aroundNode) => {
    const isInherited = (context: Context.Context<never>): boolean =>
      Context.get(context, reference) === Context.get(aroundNode, reference)
    return !isInherited(ofNode) && provided.every(isInherited)
  },
  warning:
    `${service} ignores the ${name} that you have merged beside its layer: ` +
    `use Layer.provide(parts, Layer.succeed(${name}, value)) instead of Layer.merge`
})

/** Makes a layer warn of a configuration that does not reach it. */
export const warnOfIgnored =
  (service: string) =>
  <A, R>(layerNoDeps: Layer.Layer<A, never, R>): Layer.Layer<A, never, R> =>
    withChecks(
      layerNoDeps,
      conflictCheck(service),
      mergedCheck(service, "Configurable", Configurable),
      mergedCheck(service, "MaxMemoryMb", MaxMemoryMb),
      mergedCheck(service, "Publish", Publish)
    )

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
