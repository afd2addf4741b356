/**
 * Hooks that see the components, handlers and steps of a node. The simulator checks them for mistakes; the defaults do
 * nothing.
 */
import * as Context from "effect/Context"
import type * as Fiber from "effect/Fiber"
import { constVoid } from "effect/Function"
import type { Resolved } from "../contract/Registry.ts"
import type { Slot } from "../contract/Slices.ts"
import type { State } from "./State.ts"
import type { Turn } from "./Turn.ts"

/** Called right after each step. It must not change anything. */
export type Observer = (before: State, turn: Turn, after: State, parts: Resolved) => void

/** The observer of a node. */
export const Observer = Context.Reference<Observer>("maelstrom-gossip/node/Observer", {
  defaultValue: () => constVoid
})

/** Called with each component when it is added to the node, before any step. It must not change anything. */
export const OnRegister = Context.Reference<(component: Slot<unknown>) => void>("maelstrom-gossip/node/OnRegister", {
  defaultValue: () => constVoid
})

/** Called with the fiber of each handler that has started. It must not change anything. */
export const OnHandler = Context.Reference<(handler: Fiber.Fiber<unknown>) => void>("maelstrom-gossip/node/OnHandler", {
  defaultValue: () => constVoid
})
