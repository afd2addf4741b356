/**
 * Refuses a JavaScript engine that is too old. A node on it would join its cluster, and then fail at the first function
 * that is missing. The check asks for the newest function that we use, because a browser has no version of Node.js.
 */
import * as Effect from "effect/Effect"
import { refuse } from "../diagnostics/InvalidSetup.ts"

/** Dies if the engine is older than that of Node.js 26. */
export const check: Effect.Effect<void> = Effect.suspend(() =>
  "getOrInsert" in Map.prototype
    ? Effect.void
    : refuse("this JavaScript engine lacks Map.prototype.getOrInsert: use Node.js 26 or later, or a newer browser")
)
