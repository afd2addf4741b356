/** Warns of a journal that a component sees, but the node's loop does not. Only the loop writes records. */
import * as Context from "effect/Context"
import type { Check } from "../diagnostics/SetupWarnings.ts"
import { Journal, none } from "../persistence/Journal.ts"

/** Every component with persistence declares this check. */
export const journalCheck: Check = {
  fails: (provided, ofNode, aroundNode) => {
    const harmless = new Set([none, Context.get(ofNode, Journal), Context.get(aroundNode, Journal)])
    return provided.some((context) => !harmless.has(Context.get(context, Journal)))
  },
  warning:
    "the node ignores the Journal that you have provided to its parts, and stores nothing in it: " +
    "provide it around the node, with Effect.provide(Node.run(parts), journal)"
}
