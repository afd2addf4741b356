/** What the formats of `import` have in common. */
import type * as Result from "effect/Result"
import type { Value } from "../../../node/protocol/Value.ts"

/** An entry of the input as JSON, or why it is refused. */
export interface Item {
  /** Where it is, for a message. */
  readonly place: string
  readonly value: Result.Result<Value, string>
}

/** Splits one pass over an input into items. Mutable. */
export interface Splitter {
  /** The items that a chunk completes. */
  readonly push: (chunk: Uint8Array) => ReadonlyArray<Item>
  /** The items that the end of the input completes. */
  readonly end: () => ReadonlyArray<Item>
}
