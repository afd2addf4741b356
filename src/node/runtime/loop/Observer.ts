/**
 * A hook that sees every step of a running node. The simulator checks invariants through it; the default does nothing.
 */
import * as Context from "effect/Context"
import { constVoid } from "effect/Function"
import type { Resolved } from "../parts/Registry.ts"
import type { State } from "../step/State.ts"
import type { Turn } from "../step/Turn.ts"

/** Called right after each step. It must not change anything. */
export type Observer = (before: State, turn: Turn, after: State, parts: Resolved) => void

/** The observer of a node. */
export const Observer = Context.Reference<Observer>("maelstrom-gossip/node/Observer", {
  defaultValue: () => constVoid
})
