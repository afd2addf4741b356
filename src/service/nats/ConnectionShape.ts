/**
 * The interface of a connection to NATS. The simulated broker implements it too, and may run in a browser, so this file
 * uses no Node.js types.
 */
import type * as Duration from "effect/Duration"
import type * as Effect from "effect/Effect"
import type * as Stream from "effect/Stream"
import type { NatsError } from "./NatsError.ts"
import type { Message } from "./Session.ts"

export type { Message } from "./Session.ts"

/** A connection to NATS. It may be disconnected at any time, and reconnects by itself. */
export interface Connection {
  /**
   * The `max_payload` of the current server. While disconnected, it is the last server's value, or NATS's default if
   * there has been no server yet.
   */
  readonly maxBytes: () => number
  readonly isConnected: () => boolean
  /**
   * How many times a session was established. A change reveals a reconnect that was too quick to be seen in
   * `isConnected`.
   */
  readonly connects: () => number
  /**
   * Emits after every connect (once the server has the subscriptions), every disconnect and every change of `maxBytes`.
   * Each reader gets its own events, beginning with the last event from before it subscribed. Events that a reader has
   * not taken yet are merged into one.
   */
  readonly changes: Stream.Stream<void>
  /**
   * Sends a message. Returns false, and buffers nothing, if there is no server, a subject is invalid or the payload too
   * large.
   */
  readonly publish: (subject: string, payload: string, reply?: string) => boolean
  /**
   * Calls `onMessage` with each message on a subject, in this session and all later ones, until the returned function
   * is called. Within a queue group (`queue`), only one subscriber gets each message.
   */
  readonly subscribe: (subject: string, onMessage: (message: Message) => void, queue?: string) => () => void
  /** Sends a request and waits for one reply. If disconnected, it first waits up to `timeout` for a connection. */
  readonly request: (subject: string, payload: string, timeout: Duration.Input) => Effect.Effect<Uint8Array, NatsError>
  /** Scatter-gather: sends one request, and collects replies until `areEnough` accepts them, or for three seconds. */
  readonly requestAll: (
    subject: string,
    payload: string,
    areEnough: (replies: ReadonlyArray<Uint8Array>) => boolean
  ) => Effect.Effect<ReadonlyArray<Uint8Array>, NatsError>
  /** Waits until the server has read everything sent so far, or the session ends. */
  readonly flush: Effect.Effect<void>
  /**
   * Sets whether the node expects heartbeats from peers every second in this session. If so, a link on which nothing
   * arrives counts as dead after the usual timeout, even during an upload.
   */
  readonly expectHeartbeats: (areExpected: boolean) => void
  /** Fails when the server denies a subscription. */
  readonly refused: Effect.Effect<never, NatsError>
}
