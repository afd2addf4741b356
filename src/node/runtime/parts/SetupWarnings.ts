/**
 * Warns of layers that compile and run, but do not do what their user meant.
 *
 * `Gossip.layer` brings its own `Settings`, which shadow those of the user. The user's may be provided to that layer,
 * or merged beside it, where the layer cannot see them. So the layer only declares which services it shadows, and the
 * node looks for those services once all its layers are built.
 */
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as References from "effect/References"

/** The services that a layer ignores, and the warning for a user who provides any of them. */
export interface Shadowed {
  readonly services: ReadonlyArray<Context.Key<unknown, unknown>>
  readonly warning: string
}

interface Declaration extends Shadowed {
  /** The services that were provided to the layer. */
  readonly provided: Context.Context<never>
}

/** Undefined outside a node. */
const Declarations = Context.Reference<Array<Declaration> | undefined>("maelstrom-gossip/node/SetupWarnings", {
  defaultValue: () => undefined
})

/** Collects the declarations of a node's parts. The node provides this layer to its parts. */
export const layer: Layer.Layer<never> = Layer.sync(Declarations, () => [])

/**
 * Declares which services a layer shadows. Effect builds `part` only once, even if it occurs several times. The
 * declaration is not memoized, because each occurrence may be provided other services.
 */
export const declareShadowed = <A, E, R>(part: Layer.Layer<A, E, R>, shadowed: Shadowed): Layer.Layer<A, E, R> =>
  Layer.fromBuild((memoMap, scope) =>
    Effect.flatMap(Effect.context<never>(), (provided) => {
      Context.get(provided, Declarations)?.push({ ...shadowed, provided })
      return Layer.buildWithMemoMap(part, memoMap, scope)
    })
  )

/** Logs a warning. Effect's default logger is told to use standard error, because standard output is for messages. */
export const warn = (text: string): Effect.Effect<void> =>
  Effect.provideService(Effect.logWarning(text), References.LogToStderr, true)

const hasAny = (context: Context.Context<never>, services: Shadowed["services"]): boolean =>
  services.some((service) => Context.getOrUndefined(context, service) !== undefined)

/** Logs one warning for each layer that shadows a service which was provided to that layer, or to the whole node. */
export const warnOfShadowed: Effect.Effect<void> = Effect.flatMap(Effect.context<never>(), (ofNode) => {
  const warnings = (Context.get(ofNode, Declarations) ?? [])
    .filter(({ provided, services }) => hasAny(provided, services) || hasAny(ofNode, services))
    .map(({ warning }) => warning)
  return Effect.forEach(new Set(warnings), warn, { discard: true })
})
