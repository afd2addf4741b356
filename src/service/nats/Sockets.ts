/**
 * Captures the sockets that the NATS client opens, which it does not expose. Without access to them, there would be
 * two problems:
 *
 * - A connection attempt could not be cancelled.
 * - While a large message arrives over a slow link, the link would look dead until the last byte.
 */
import { AsyncLocalStorage } from "node:async_hooks"
import { subscribe, unsubscribe } from "node:diagnostics_channel"
import { Socket } from "node:net"

const channel = "net.client.socket"

/**
 * Runs `dial`, and calls `onSocket` with each TCP socket that it opens. Sockets of the rest of the process are left
 * alone.
 */
export const observe = async <A>(dial: () => Promise<A>, onSocket: (socket: Socket) => void): Promise<A> => {
  const isDialing = new AsyncLocalStorage<true>()
  const listener = (event: unknown): void => {
    const socket = typeof event === "object" && event !== null && "socket" in event ? event.socket : undefined
    // The NATS client's `connect` listener removes all listeners from the socket. Later `connect` listeners still run,
    // because `emit` has copied the list. So call `onSocket` after the client has added its listener. The listeners
    // that `onSocket` adds on `connect` then stay.
    if (isDialing.getStore() && socket instanceof Socket) queueMicrotask(() => onSocket(socket))
  }
  subscribe(channel, listener)
  try {
    return await isDialing.run(true, dial)
  } finally {
    unsubscribe(channel, listener)
    // An enabled AsyncLocalStorage slows down every promise of the process.
    isDialing.disable()
  }
}
