/**
 * A session: one TCP connection to one NATS server, from its handshake to its end. A session never reconnects;
 * `Connection` opens a new one.
 *
 * This interface uses only plain values and promises. Client.ts implements it, and the executable keeps that module in
 * a bundle without Effect.
 */
import type { Advertised, Endpoint } from "./Endpoints.ts"

/** A message that has arrived. */
export interface Message {
  readonly subject: string
  readonly payload: Uint8Array
  /** The reply subject, if the sender waits for a reply. */
  readonly reply: string | undefined
  /**
   * Whether this is the server's "no responders" notice (status 503): a message was published with this subject as its
   * reply subject, and nobody subscribed to that message.
   */
  readonly isNoResponders: boolean
}

/** A subscription and its callbacks. */
export interface Subscription {
  readonly subject: string
  readonly queue: string | undefined
  readonly onMessage: (message: Message) => void
  /** Called if the server does not permit the subscription. */
  readonly onDenied: (error: Error) => void
}

/** The server's latest `INFO`. */
export interface ServerInfo {
  readonly maxBytes: number
  readonly advertised: Advertised
}

/** A notification from the server other than a message. */
export type ServerEvent = { readonly _tag: "Info" } | { readonly _tag: "Error"; readonly error: Error }

/**
 * Whether another server's certificate would be accepted. It is `Unknown` if, for example, that server cannot be
 * reached.
 */
export type Trust = { readonly _tag: "Trusted" | "Unknown" } | { readonly _tag: "Refused"; readonly reason: string }

/** An established connection. */
export interface Session {
  readonly info: () => ServerInfo
  /** The server's notifications, until the session ends. The caller must read them, or the session cannot close. */
  readonly events: () => AsyncIterable<ServerEvent>
  /** Throws if a subject is invalid, the payload is too large, or the session is closed. */
  readonly publish: (subject: string, payload: string, reply: string | undefined) => void
  /** Returns the function that unsubscribes. */
  readonly subscribe: (subscription: Subscription) => () => void
  readonly request: (subject: string, payload: string, timeoutMs: number) => Promise<Uint8Array>
  /** The replies that arrive within `timeoutMs`. */
  readonly requestMany: (subject: string, payload: string, timeoutMs: number) => AsyncIterable<Uint8Array>
  /** Resolves when the server has read all that was sent before, or the session has ended. */
  readonly ping: () => Promise<void>
  /** Grows whenever anything arrives, even a part of a message. */
  readonly bytesReceived: () => number
  /** The payload bytes that were handed over for sending. */
  readonly bytesSent: () => number
  /**
   * Checks the TLS certificate of another NATS server, whose address the connected server has advertised. It does not
   * log in to that other server.
   */
  readonly checkOther: (endpoint: Endpoint, signal: AbortSignal) => Promise<Trust>
  /** Ends the session in the next turn of the event loop, without waiting for the server. */
  readonly close: () => Promise<void>
}
