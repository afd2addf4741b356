/**
 * The greeting is a server's first `INFO`. It comes before the TLS handshake, so anybody on the path can have written
 * it, and it is the only place where nats-server 2.9 lists the other servers of a cluster that does not change.
 *
 * It is read from the socket, because client 3.4 does not tell it from an `INFO` that came through TLS, and client 3.5
 * drops its list.
 */
import type { Socket } from "node:net"
import { isDeepStrictEqual } from "node:util"
import type { ServerInfo } from "@nats-io/transport-node"
import type { Advertised } from "./Endpoints.ts"

/** The fields of an `INFO`. */
export type Greeting = Readonly<Record<string, unknown>>

/** Undefined unless the text is exactly one `INFO`: client 3.4 would take what follows it for encrypted data. */
const parse = (text: string): Greeting | undefined => {
  try {
    return JSON.parse(/^INFO\s+(\{[^\r\n]*)\r\n$/i.exec(text)?.[1] ?? "")
  } catch {
    return undefined
  }
}

/** Listens beside the client on a socket that has just connected. */
export const listen = (socket: Socket, onGreeting: (greeting: Greeting | undefined) => void): void => {
  const chunks: Array<Buffer> = []
  const onData = (chunk: Buffer): void => {
    chunks.push(chunk)
    if (!chunk.includes("\n")) return
    socket.off("data", onData)
    onGreeting(parse(Buffer.concat(chunks).toString()))
  }
  socket.on("data", onData)
}

const addressesOf = (urls: unknown): ReadonlyArray<string> =>
  Array.isArray(urls) ? urls.filter((url) => typeof url === "string") : []

/** How a session began. */
export interface Handshake {
  readonly isTlsFirst: boolean
  readonly isEncrypted: boolean
  /** Undefined if it could not be read. No later `INFO` can then be told from it. */
  readonly greeting: Greeting | undefined
}

/** The servers that a session advertises, given the client's view of its latest `INFO`. */
export const advertised = (
  { greeting, isEncrypted, isTlsFirst }: Handshake,
  latest: ServerInfo | undefined
): Advertised => {
  const cameThroughTls =
    isTlsFirst || (greeting !== undefined && latest?.connect_urls !== undefined && !isDeepStrictEqual(latest, greeting))
  return {
    addresses: addressesOf(latest?.connect_urls ?? (isEncrypted ? greeting?.["connect_urls"] : [])),
    channel: isEncrypted ? (cameThroughTls ? "tls" : "before-tls") : "plain"
  }
}
