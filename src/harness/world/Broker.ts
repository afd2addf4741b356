/**
 * A simulated broker: it gives a node a link, as NATS does, on top of the network of its world.
 *
 * A publish becomes one message to each other node, so network faults apply to each copy separately. The membership is
 * fixed, and the link never reports a disconnect: a node must detect every loss by itself.
 */
import * as Stream from "effect/Stream"
import type { Link } from "../../node/Link.ts"
import type { Transport } from "../../node/Transport.ts"
import type { NodeId } from "../../protocol/Message.ts"

/** The address of all nodes. No node may have this name, because it has white space. */
export const all: NodeId = " all"

const link: Link = {
  isConnected: true,
  connects: 1,
  isDiscovered: true,
  hasLostPeers: false,
  legacyPeers: new Set(),
  all,
  maxBytes: 1024 * 1024
}

/** The transport of the node `self` with a broker. */
export const connect = (
  direct: Transport["Service"],
  self: NodeId,
  nodes: ReadonlyArray<NodeId>
): Transport["Service"] => {
  const peers = nodes.filter((node) => node !== self)
  return {
    incoming: direct.incoming,
    send: (messages) =>
      direct.send(
        messages.flatMap((message) => (message.dest === all ? peers.map((dest) => ({ ...message, dest })) : [message]))
      ),
    members: Stream.succeed({ self, nodes, link }),
    batches: true
  }
}
