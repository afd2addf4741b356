/**
 * The transport of a cluster of one: nothing arrives, and nothing leaves. The node is reached through its own services.
 *
 * @module
 * @since 0.3.0
 */
import * as Layer from "effect/Layer"
import * as Stream from "effect/Stream"
import * as Effect from "effect/Effect"
import type { Link } from "../node/Link.ts"
import { Transport } from "../node/Transport.ts"

/** The default of a NATS server, so that what a node stores alone can be spread if it joins a cluster later. */
const maxBytes = 1024 * 1024

const link: Link = {
  isConnected: true,
  connects: 1,
  isDiscovered: true,
  hasLostPeers: false,
  legacyPeers: new Set(),
  all: undefined,
  maxBytes
}

/**
 * Makes the node of this name a cluster by itself. It runs until it is interrupted.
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
