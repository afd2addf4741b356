/**
 * Detects a bug in the `JSON.parse` of some Node releases (nodejs/node#63785). V8 reuses a field name of an earlier
 * object if that name matches the beginning of the new name's escaped text. For example, the name that consists of one
 * backslash matches the text `\n`. The node would then store an altered value.
 */
import * as Effect from "effect/Effect"

/**
 * V8 compares only objects whose earlier fields have the same names. So the unusual first field keeps the probe from
 * triggering the bug in users' values.
 */
const altersFieldNames = (): boolean => {
  const first: object = JSON.parse(String.raw`{"maelstrom-gossip probe":1,"\\":1}`)
  const second: object = JSON.parse(String.raw`{"maelstrom-gossip probe":1,"\n":1}`)
  return Object.keys(first)[1] === Object.keys(second)[1]
}

/** Logs a warning if this Node has the bug. */
export const warnIfFaulty: Effect.Effect<void> = Effect.suspend(() =>
  altersFieldNames()
    ? Effect.logWarning(
        "JSON.parse of this Node.js release has a bug (nodejs/node#63785): in the rare case that a value has a " +
          "backslash in a field name, it can alter field names of later values, and replicas can differ; update Node.js"
      )
    : Effect.void
)
