/**
 * The schema of a set's contents in the reply to a read.
 */
import * as Schema from "effect/Schema"
import { areValues, maxDepth, type Value } from "../../node/protocol/Value.ts"
import { nullAsEmpty } from "./MaelstromClient.ts"

/**
 * Accepts `null` and the same input as `Values`, but without copying it. Every read of a long run lists all values, and
 * the history shares those lists.
 */
export const SetContents = nullAsEmpty(
  Schema.Unknown.pipe(
    Schema.refine((u): u is ReadonlyArray<Value> => Array.isArray(u) && areValues(u), {
      expected: `a list of JSON, each value nested at most ${maxDepth} levels deep`
    })
  )
)
