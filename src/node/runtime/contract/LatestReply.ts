/** The reply deadline of a node, as a service. The module `Node` exports it. */
import * as Context from "effect/Context"
import * as Duration from "effect/Duration"

/**
 * The reply deadline: how long after reading a request a node may still answer it. Default: no deadline.
 *
 * Maelstrom's clients time out after 5 seconds. A later reply is addressed to a client that no longer exists, and
 * Maelstrom then stops reading that node's output. So the executable sets 4 seconds, which leaves time for the
 * request's transit. A node of your own has no deadline unless you set one, as in the example.
 *
 * At the deadline the sender gets error 0, which leaves open whether the request took effect, and the handler is
 * interrupted. With `Effect.uninterruptible`, a handler can finish work that must not stay half done, but its outputs
 * are still dropped. If a component answers a request in a later step, that reply too is dropped if it misses the
 * deadline.
 *
 * @example
 * ```ts
 * import * as Layer from "effect/Layer"
 * import { Gossip, Node, StdioRuntime } from "maelstrom-gossip"
 *
 * const inTime = Layer.succeed(Node.LatestReply, "4 seconds")
 *
 * StdioRuntime.runMain(Node.run(Layer.merge(Gossip.Gossip.layer, inTime)))
 * ```
 *
 * @category references
 * @since 0.2.0
 */
export const LatestReply = Context.Reference<Duration.Input>("maelstrom-gossip/node/Node/LatestReply", {
  defaultValue: () => Duration.infinity
})
