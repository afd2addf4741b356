/**
 * Reads a NATS server's greeting: its first `INFO`. The greeting comes before the TLS handshake, so anybody on the
 * network path may have forged it. It is still needed, because nats-server 2.9 lists the other servers of its cluster
 * only there, unless that cluster changes later.
 *
 * The greeting is read directly from the socket, because the NATS client discards its list of servers when it upgrades
 * to TLS.
 */
import type { Socket } from "node:net"
import { isDeepStrictEqual } from "node:util"
import type { ServerInfo } from "@nats-io/transport-node"
import type { Advertised } from "./Endpoints.ts"

/** The fields of an `INFO`. */
export type Greeting = Readonly<Record<string, unknown>>

/**
 * Parses a greeting. Returns undefined unless the text is exactly one `INFO`: further unencrypted text may be forged,
 * and must not pass for an `INFO` that came through TLS.
 */
const parse = (text: string): Greeting | undefined => {
  try {
    return JSON.parse(/^INFO\s+(\{[^\r\n]*)\r\n$/i.exec(text)?.[1] ?? "")
  } catch {
    return undefined
  }
}

/** Reads the greeting from a socket that has just connected. The NATS client still receives the same bytes. */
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
  /**
   * Undefined if the greeting could not be read. It is then impossible to tell whether the client's latest `INFO` is
   * still the greeting.
   */
  readonly greeting: Greeting | undefined
}

/**
 * The other servers that a session's server advertises, and how their list arrived. `latest` is the latest `INFO` as
 * the NATS client reports it.
 */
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
