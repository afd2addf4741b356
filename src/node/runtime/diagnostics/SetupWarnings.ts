/**
 * Warns of layers that compile and run, but do not do what their user meant.
 *
 * `Gossip.layer` brings its own `Settings`, which shadow those of the user. The user's may be provided to that layer,
 * or merged beside it, where the layer cannot see them. So the layer only declares a check, which the node runs
 * once all its layers are built.
 */
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import { warn } from "./SetupLog.ts"

type Services = Context.Context<never>

/** A check of how a user has put a layer into a node. */
export interface Check {
  /**
   * `provided` has the services of each occurrence of the layer. `aroundNode` has the services that were provided
   * around the node, and `ofNode` also has those that were merged into its parts.
   */
  readonly fails: (provided: ReadonlyArray<Services>, ofNode: Services, aroundNode: Services) => boolean
  readonly warning: string
}

interface Setup {
  readonly aroundNode: Services
  /** The declared checks, each with the services of every occurrence of its layer. */
  readonly checks: Map<Check, ReadonlyArray<Services>>
}

/** The setup of the node that is being built. Undefined outside a node. */
const Setup = Context.Reference<Setup | undefined>("maelstrom-gossip/node/SetupWarnings/Setup", {
  defaultValue: () => undefined
})

/** Collects the checks of a node's parts. The node provides this layer to its parts. */
export const layer: Layer.Layer<never> = Layer.effect(
  Setup,
  Effect.map(Effect.context<never>(), (aroundNode) => ({ aroundNode, checks: new Map() }))
)

/** Declares checks for the layer that is being built. */
export const declare = (...added: ReadonlyArray<Check>): Effect.Effect<void> =>
  Effect.map(Effect.context<never>(), (provided) => {
    const checks = Context.get(provided, Setup)?.checks
    for (const check of added) checks?.set(check, [...(checks.get(check) ?? []), provided])
  })

/**
 * Declares checks for a layer. Effect builds `part` only once, even if it occurs several times. The declaration is not
 * memoized, because each occurrence may be provided other services.
 */
export const withChecks = <A, E, R>(
  part: Layer.Layer<A, E, R>,
  ...checks: ReadonlyArray<Check>
): Layer.Layer<A, E, R> =>
  Layer.fromBuild((memoMap, scope) =>
    Effect.flatMap(declare(...checks), () => Layer.buildWithMemoMap(part, memoMap, scope))
  )

/** Runs the checks of this node's parts, and logs one warning for each check that fails. */
export const runChecks: Effect.Effect<void> = Effect.gen(function* () {
  const [setup, ofNode] = [yield* Setup, yield* Effect.context<never>()]
  if (setup === undefined) return
  for (const [{ fails, warning }, provided] of setup.checks) {
    if (fails(provided, ofNode, setup.aroundNode)) yield* warn(warning)
  }
})
