/**
 * The memory limit of a simulated node. Unlike that of a real process, a fault can change it while the node runs.
 */
import * as Context from "effect/Context"

/** Tells how many bytes the node's map may take at present. */
export const MemoryLimit = Context.Reference<() => number>("maelstrom-gossip/world/MemoryLimit", {
  defaultValue: () => () => Infinity
})
