/** What the formats of `import` have in common. */
import type * as Result from "effect/Result"
import type { Value } from "../../../node/protocol/Value.ts"

/** An entry of the input as JSON, or why it is refused. */
export interface Parsed {
  /** Where it is, for a message. */
  readonly place: string
  readonly value: Result.Result<Value, string>
}

/** What the user should know, but does not stop the import. */
export interface Warning {
  readonly place: string
  readonly warning: string
}

/** What a format finds. */
export type Item = Parsed | Warning

/** Splits one pass over JSON into items. Mutable. */
export interface Splitter {
  /** The items that a chunk completes. */
  readonly push: (chunk: Uint8Array) => ReadonlyArray<Item>
  /** The items that the end of the input completes. */
  readonly end: () => ReadonlyArray<Item>
}
