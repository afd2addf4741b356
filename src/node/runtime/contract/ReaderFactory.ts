/**
 * How a node makes its line reader. The simulator injects one that shares work among its nodes.
 */
import * as Context from "effect/Context"
import { flow } from "effect/Function"
import * as Wire from "../../protocol/Wire.ts"
import * as LongLines from "../transport/LongLines.ts"

/**
 * Makes the function that reads a line as one of the given requests. Default: `Wire.reader`, for lines that fit the
 * heap.
 */
export const ReaderFactory = Context.Reference<typeof Wire.reader>("maelstrom-gossip/node/ReaderFactory", {
  defaultValue: () => (cases) => flow(LongLines.guard(), Wire.reader(cases))
})
