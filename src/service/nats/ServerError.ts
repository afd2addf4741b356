/**
 * Reads the `-ERR` with which a NATS server refuses a connection. The NATS client often reports something else: a write
 * that failed because the server had hung up, an error of OpenSSL, or the error of the next server that it dialled.
 */
import type { Socket } from "node:net"
import { addAbortSignal } from "node:stream"

/** The server has refused the connection. The message is the server's reason. */
export class ServerError extends Error {}

/** The line may be unencrypted, and so forged. Only a short, printable reason is let into the log. */
const parse = (line: string): ServerError | undefined => {
  const reason = /^-ERR '([ -~]{1,200})'\r$/.exec(line)?.[1]
  return reason === undefined ? undefined : new ServerError(reason)
}

/**
 * Reads a socket up to the first line that is no `INFO`, and calls `onAnswer` with the refusal in that line, if any.
 * The NATS client still receives the same bytes. Nothing is read once TLS has taken over the socket.
 */
export const listen = (socket: Socket, onAnswer: (refusal: ServerError | undefined) => void): void => {
  let partialLine = ""
  const onData = (chunk: Buffer): void => {
    const lines = (partialLine + chunk.toString("latin1")).split("\n")
    partialLine = lines.pop() ?? ""
    const answer = lines.find((line) => !line.startsWith("INFO"))
    if (answer !== undefined) return onAnswer(parse(answer))
    // The NATS client removes all listeners when it has read the greeting, so subscribe again after it has run.
    queueMicrotask(() => socket.once("data", onData))
  }
  socket.once("data", onData)
}

/** How long a probe only listens. A write to a server that has hung up causes a reset, which can drop unread bytes. */
const probeSilenceMs = 100

/**
 * Finds out on a new socket, without a login, whether a server is at its `max_connections`. Such a server sends its
 * reason unencrypted and hangs up at once, so the reason is lost if the client has already begun TLS or failed a write.
 */
export const probe = async (
  socket: Socket,
  timeoutMs: number,
  signal: AbortSignal
): Promise<ServerError | undefined> => {
  for (const limit of [signal, AbortSignal.timeout(timeoutMs)]) addAbortSignal(limit, socket)
  const refusal = await new Promise<ServerError | undefined>((resolve) => {
    listen(socket, resolve)
    socket.on("error", () => undefined).once("close", () => resolve(undefined))
    // A server that is not full waits for the client. The ping makes it answer or hang up.
    socket.setTimeout(probeSilenceMs, () => socket.write("PING\r\n"))
  })
  socket.destroy()
  // Any other refusal is about the probe itself, such as its missing login.
  return refusal?.message.includes("maximum connections") ? refusal : undefined
}
