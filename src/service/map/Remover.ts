/**
 * Removals that say what they have found. A caller cannot learn that from a read before the removal, because a peer's
 * write may arrive between the two. Only the step that removes knows it.
 */
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import * as Predicate from "effect/Predicate"
import type { RefusalKind } from "../../node/gossip/Admission.ts"
import type { WireBody } from "../../node/protocol/Message.ts"

/** What a removal or a withdrawal has found. */
export interface Removal {
  /** Whether it has removed a value. */
  readonly removed: boolean
  /** A node whose announcement of the key stays. */
  readonly announcedAt: string | undefined
}

/** Reads a `map_remove_ok` or a `map_withdraw_ok`. */
export const removalOf = (reply: WireBody | undefined): Removal => {
  const owner = reply?.["announced_at"]
  return { removed: reply?.["removed"] === true, announcedAt: Predicate.isString(owner) ? owner : undefined }
}

/** The removals of one node's map. `E` is the error of a refused write. */
export interface Remover<E> {
  /** Undefined if the node lacks the key, and may still receive it in its initial sync. Nothing is removed then. */
  readonly remove: (key: string, replaces: ReadonlyArray<string>) => Effect.Effect<Removal | undefined, E>
  readonly withdraw: (key: string) => Effect.Effect<Removal, E>
}

const noMap = () => Effect.die(new Error("this node has no map"))

/** The node's remover, which the map's layer provides. As a reference, it stays out of that layer's public type. */
export const LocalRemover = Context.Reference<Remover<{ readonly kind?: RefusalKind; readonly message: string }>>(
  "maelstrom-gossip/map/LocalRemover",
  { defaultValue: () => ({ remove: noMap, withdraw: noMap }) }
)
