/**
 * All values of a set, as a client reads them.
 */
import * as Schema from "effect/Schema"
import { areValues, maxDepth, type Value } from "../../protocol/Value.ts"

/** Takes what `Values` takes, but makes no copy. Every read of a long run lists everything, and the history shares those lists. */
export const WholeSet = Schema.Unknown.pipe(
  Schema.refine((u): u is ReadonlyArray<Value> => Array.isArray(u) && areValues(u), {
    expected: `a list of JSON, each value nested at most ${maxDepth} levels deep`
  })
)
