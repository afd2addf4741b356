/**
 * Decides which `Random` a part (a component or a handler) uses: the `Random` that was provided to its layer, or else
 * the node's.
 *
 * A part cannot simply keep the `Random` that it sees while its layer is built. In `Layer.merge(parts, random)`, the
 * parts are built beside `random` and never see it, yet `random` becomes the node's `Random`. So the node records which
 * `Random` surrounds its layers. If a part sees a different `Random`, that `Random` must have been provided to the
 * part's own layer.
 */
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Random from "effect/Random"

/** The `Random` that the node's layers inherit. Undefined outside a node. */
const Inherited = Context.Reference<Random.Random | undefined>("maelstrom-gossip/node/PartRandom/Inherited", {
  defaultValue: () => undefined
})

/** Records the `Random` that the node's layers inherit. The node provides this layer to its parts. */
export const layerInherited: Layer.Layer<never> = Layer.effect(Inherited, Effect.service(Random.Random))

/** The `Random` that was provided to the layer being built. Undefined if the layer only inherits its `Random`. */
export const provided: Effect.Effect<Random.Random | undefined> = Effect.gen(function* () {
  const inherited = yield* Inherited
  const random = yield* Random.Random
  return inherited === undefined || random === inherited ? undefined : random
})
