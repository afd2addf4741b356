/**
 * Ends a connection to a NATS server without ending the process.
 *
 * The NATS client removes all listeners from its socket as it closes. If the socket emits an error after that, Node
 * throws it as an uncaught exception. The process may be the user's, so no handler of such exceptions is installed.
 * Instead, the socket is ended at a moment and in an order that leave it no error to emit.
 */
import type { Socket } from "node:net"
import timers from "node:timers"
import type { NatsConnection } from "@nats-io/transport-node"

/**
 * Destroys a TCP socket, with the TLS socket on top of it if there is one, and then closes the NATS client that used
 * them. It may be called at any moment, and more than once.
 */
export const disconnect = async (tcpSocket: Socket | undefined, connection?: NatsConnection): Promise<void> => {
  // Wait one turn of the event loop. By then, a read in progress has returned, a failed write has emitted its error,
  // and the client has written the last published messages.
  // `setImmediate` is looked up in the module at each call. A named import would stay mocked for ever if it was first
  // imported under a test's mock timers, and jest's jsdom environment has no global `setImmediate`.
  await new Promise((resolve) => timers.setImmediate(resolve))
  if (tcpSocket?.destroyed === false) {
    // Destroy the TLS socket first. If it outlives its TCP socket, it writes to a closed file descriptor (EBADF), or
    // Node segfaults. The client does not expose the TLS socket, but Node destroys it when the TCP socket emits
    // `close`. So emit that event early; `false` is its argument `hadError`.
    tcpSocket.emit("close", false)
    tcpSocket.destroy()
  }
  await connection?.close()
}
