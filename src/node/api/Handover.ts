/** Values that a program hands to the set or the map. */
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import * as Packed from "../gossip/data/Packed.ts"
import { isComposite, type Value } from "../protocol/Value.ts"

/** Whether a fiber never changes a value that it has written, as when it has just parsed it. A copy may take twenty megabytes. */
export const GivesUpValues = Context.Reference<boolean>("maelstrom-gossip/node/GivesUpValues", {
  defaultValue: () => false
})

/** The value for the node: a copy, if the caller may change its own later. `structuredClone` would throw on a proxy. */
export const take = (value: Value): Effect.Effect<Value> =>
  Effect.withFiber((fiber) =>
    Effect.succeed(!isComposite(value) || fiber.getRef(GivesUpValues) ? value : Packed.unpack(Packed.pack(value)))
  )
