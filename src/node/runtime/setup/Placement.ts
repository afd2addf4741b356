/**
 * Knows where a program has provided each service, so that the service takes effect there, or the node does not start.
 *
 * A service that has a default compiles in three places, and is seen by different code in each:
 *
 * - **Around the node,** as in `Effect.provide(Node.run(parts), service)`: the parts and the node's loop see it.
 * - **To a part,** as in `Layer.provide(part, service)`: only that part sees it.
 * - **Beside the parts,** as in `Layer.merge(parts, service)`: only the loop sees it.
 */
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"

/** The services in one place. */
export type Services = Context.Context<never>

/** The services in each place of a node whose layers are built. */
export interface Places {
  readonly aroundNode: Services
  /** The services around the node, and those beside its parts. */
  readonly ofNode: Services
  /** The services that each layer has seen while it was built, with the name of its kind, in the order of building. */
  readonly ofLayers: ReadonlyArray<{ readonly name: string; readonly services: Services }>
}

/** Dies if a service is in a place where it cannot take effect. */
export type Check = (places: Places) => Effect.Effect<void>

interface Placement extends Places {
  /** The services of the node's loop. Empty until {@link settle}. */
  ofNode: Services
  readonly ofLayers: Array<Places["ofLayers"][number]>
  readonly checks: Set<Check>
}

/** Undefined outside a node. */
const Placement = Context.Reference<Placement | undefined>("maelstrom-gossip/node/Placement", {
  defaultValue: () => undefined
})

/** Records the services around a node. The node provides this layer to its parts. */
export const layer: Layer.Layer<never> = Layer.effect(
  Placement,
  Effect.map(Effect.context<never>(), (aroundNode) => ({
    aroundNode,
    ofNode: Context.empty(),
    ofLayers: [],
    checks: new Set()
  }))
)

/** Records the services of the layer that is being built, and the check that the node must pass because it has it. */
export const declare = (name: string, check?: Check): Effect.Effect<void> =>
  Effect.map(Effect.context<never>(), (services) => {
    const placement = Context.get(services, Placement)
    placement?.ofLayers.push({ name, services })
    if (check !== undefined) placement?.checks.add(check)
  })

/** The value that was provided to the current layer or fiber. Undefined if it only inherits the value of its node. */
export const findProvided = <A>(reference: Context.Reference<A>): Effect.Effect<A | undefined> =>
  Effect.map(Effect.context<never>(), (services) => {
    const value = Context.get(services, reference)
    const aroundNode = Context.get(services, Placement)?.aroundNode ?? Context.empty()
    return value === Context.get(aroundNode, reference) ? undefined : value
  })

/**
 * Returns a function that reads the value of the node's loop, which is known only when all layers are built. Until
 * then, the function returns the value that the current layer sees.
 */
export const bindLate = <A>(reference: Context.Reference<A>): Effect.Effect<() => A> =>
  Effect.map(Effect.context<never>(), (services) => {
    const placement = Context.get(services, Placement)
    const seen = Context.get(services, reference)
    return () => (placement && Context.getOrUndefined(placement.ofNode, reference)) ?? seen
  })

/**
 * Runs the checks, once all layers are built. Returns the services for the node's loop: the current services, and those
 * that `adopt` takes over from the parts.
 */
export const settle = Effect.fnUntraced(function* (
  adopt: (places: Places) => Effect.Effect<Services>
): Effect.fn.Return<Services> {
  const placement = yield* Placement
  const services = yield* Effect.context<never>()
  if (placement === undefined) return services
  const places = { ...placement, ofNode: services }
  placement.ofNode = Context.merge(services, yield* adopt(places))
  for (const check of placement.checks) yield* check(places)
  return placement.ofNode
})
