/**
 * The transport for a single node without NATS: it receives and sends nothing. A program uses such a node through the
 * node's Effect services, such as `Gossip` and `ReplicatedMap`.
 *
 * @module
 * @since 0.3.0
 */
import * as Layer from "effect/Layer"
import * as Stream from "effect/Stream"
import * as Effect from "effect/Effect"
import type { Link } from "../node/runtime/cluster/Link.ts"
import { Transport } from "../node/runtime/transport/Transport.ts"
import { standaloneName } from "./journal/NodeFolder.ts"

/**
 * NATS's default `max_payload`, so that whatever a node stores alone can still be spread if it joins a cluster later.
 */
const maxBytes = 1024 * 1024

const link: Link = {
  isConnected: true,
  connects: 1,
  isDiscovered: true,
  hasLostPeers: false,
  isStandalone: true,
  all: undefined,
  maxBytes
}

/**
 * The default name of a standalone node. It is a constant rather than the host name, because the journal's folder is
 * named after the node, and a container's host name changes.
 *
 * @category constants
 * @since 0.3.0
 */
export const defaultName: "standalone" = standaloneName

/**
 * A transport for the node named `node`, as the only member of its cluster. The node runs until it is interrupted.
 *
 * @category layers
 * @since 0.3.0
 */
export const layer = (node: string): Layer.Layer<Transport> =>
  Layer.succeed(Transport, {
    members: Stream.succeed({ self: node, nodes: [node], link }),
    incoming: Stream.never,
    send: () => Effect.void,
    maxBytes,
    farewell: "450 millis"
  })
