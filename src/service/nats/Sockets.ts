/**
 * Captures the sockets that the NATS client opens, which it does not expose.
 *
 * Without them, a connection attempt cannot be cancelled, one that times out leaks its socket (client 3.4), and a large
 * message on a slow link looks like silence until its last byte.
 */
import { AsyncLocalStorage } from "node:async_hooks"
import { subscribe, unsubscribe } from "node:diagnostics_channel"
import { Socket } from "node:net"

const channel = "net.client.socket"

/** Runs `dial`, and calls `onSocket` with each TCP socket that it opens. Sockets of the rest of the process are left alone. */
export const observe = async <A>(dial: () => Promise<A>, onSocket: (socket: Socket) => void): Promise<A> => {
  const isDialing = new AsyncLocalStorage<true>()
  const listener = (event: unknown): void => {
    const socket = typeof event === "object" && event !== null && "socket" in event ? event.socket : undefined
    // Node announces a socket just before it connects, and connecting would undo a `destroy`.
    if (isDialing.getStore() && socket instanceof Socket) queueMicrotask(() => onSocket(socket))
  }
  subscribe(channel, listener)
  try {
    return await isDialing.run(true, dial)
  } finally {
    unsubscribe(channel, listener)
    // While it is enabled, every promise of the process is slower.
    isDialing.disable()
  }
}
