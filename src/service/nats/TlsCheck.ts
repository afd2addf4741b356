/**
 * Checks a server's certificate as a connection to it would, but sends no login.
 */
import { once } from "node:events"
import { createConnection, type TcpNetConnectOpts } from "node:net"
import { type ConnectionOptions, connect } from "node:tls"
import { disconnect } from "./Disconnect.ts"
import * as Greeting from "./Greeting.ts"

/** Reads the server's greeting, makes a TLS handshake, and hangs up. Returns the greeting. */
export const shakeHands = async (
  address: TcpNetConnectOpts,
  tls: ConnectionOptions,
  signal: AbortSignal
): Promise<Greeting.Greeting | undefined> => {
  signal.throwIfAborted()
  const socket = createConnection(address)
  const abort = () => void disconnect(socket)
  signal.addEventListener("abort", abort)
  try {
    const greeting = await new Promise<Greeting.Greeting | undefined>((resolve, reject) => {
      Greeting.listen(socket, resolve)
      socket.on("error", reject).once("close", () => reject(new Error("the server has closed the connection")))
    })
    const secure = connect({ ...tls, socket }).on("error", () => undefined)
    await once(secure, "secureConnect", { signal })
    // Wait until the last bytes of the handshake are sent before destroying the socket, or the server would log an
    // error.
    await new Promise<void>((resolve) => secure.end(resolve))
    return greeting
  } finally {
    signal.removeEventListener("abort", abort)
    await disconnect(socket)
  }
}
