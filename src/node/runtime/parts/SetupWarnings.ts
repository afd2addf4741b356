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

/** A check of how a user has put a layer into a node. */
export interface Check {
  /** `provided` has the services of each occurrence of the layer, and `ofNode` has those of the whole node. */
  readonly fails: (provided: ReadonlyArray<Context.Context<never>>, ofNode: Context.Context<never>) => boolean
  readonly warning: string
}

/** The declared checks, each with the services of every occurrence of its layer. Undefined outside a node. */
const Checks = Context.Reference<Map<Check, ReadonlyArray<Context.Context<never>>> | undefined>(
  "maelstrom-gossip/node/SetupWarnings/Checks",
  { defaultValue: () => undefined }
)

/** Collects the checks of a node's parts. The node provides this layer to its parts. */
export const layer: Layer.Layer<never> = Layer.sync(Checks, () => new Map())

/**
 * Declares a check for a layer. Effect builds `part` only once, even if it occurs several times. The declaration is not
 * memoized, because each occurrence may be provided other services.
 */
export const withCheck = <A, E, R>(part: Layer.Layer<A, E, R>, check: Check): Layer.Layer<A, E, R> =>
  Layer.fromBuild((memoMap, scope) =>
    Effect.flatMap(Effect.context<never>(), (provided) => {
      const checks = Context.get(provided, Checks)
      checks?.set(check, [...(checks.get(check) ?? []), provided])
      return Layer.buildWithMemoMap(part, memoMap, scope)
    })
  )

/** Runs the checks of this node's parts, and logs one warning for each check that fails. */
export const runChecks: Effect.Effect<void> = Effect.gen(function* () {
  const ofNode = yield* Effect.context<never>()
  for (const [{ fails, warning }, provided] of (yield* Checks) ?? []) if (fails(provided, ofNode)) yield* warn(warning)
})
