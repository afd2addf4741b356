/**
 * Refuses a JavaScript engine that is too old. Otherwise a node would join its cluster, and then crash at the first
 * missing built-in. It uses feature detection, because the playground's browser has no `process.versions`.
 */
import * as Effect from "effect/Effect"
import { refuse } from "../diagnostics/InvalidSetup.ts"

/** Dies if the engine is older than that of Node.js 26. */
export const check: Effect.Effect<void> = Effect.suspend(() =>
  "getOrInsert" in Map.prototype
    ? Effect.void
    : refuse("this JavaScript engine lacks Map.prototype.getOrInsert: use Node.js 26 or later, or a newer browser")
)
