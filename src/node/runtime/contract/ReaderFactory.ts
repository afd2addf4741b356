/**
 * How a node makes its line reader. The simulator injects one that shares work among its nodes.
 */
import * as Context from "effect/Context"
import * as Wire from "../../protocol/Wire.ts"

/** Makes the function that reads a line as one of the given requests. Default: `Wire.reader`. */
export const ReaderFactory = Context.Reference<typeof Wire.reader>("maelstrom-gossip/node/ReaderFactory", {
  defaultValue: () => Wire.reader
})
