/** Copies the values that a program writes to the set or the map, so that the program cannot change them afterwards. */
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import * as Packed from "../gossip/data/Packed.ts"
import { isComposite, type Value } from "../protocol/Value.ts"

/**
 * Whether the current fiber promises not to change a value after writing it, so that the value need not be copied. The
 * HTTP server sets this, because it has just parsed its values, and a copy may take 20 MB. Default: false.
 */
export const TransfersOwnership = Context.Reference<boolean>("maelstrom-gossip/node/TransfersOwnership", {
  defaultValue: () => false
})

/**
 * Returns the value that the node may keep: a copy, if the caller could change the original later. The copy is made
 * through JSON text, because `structuredClone` would throw on a proxy.
 */
export const make = (value: Value): Effect.Effect<Value> =>
  Effect.withFiber((fiber) =>
    Effect.succeed(!isComposite(value) || fiber.getRef(TransfersOwnership) ? value : Packed.unpack(Packed.pack(value)))
  )
