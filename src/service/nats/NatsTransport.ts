/**
 * The transport for nodes on several machines: they talk over [NATS](https://nats.io), and find each other by
 * heartbeats.
 *
 * NATS drops messages silently, for instance while a NATS server is down. Anti-entropy detects and repairs such losses.
 *
 * Any NATS client can also send a request to a node. It sends a plain NATS request to the subject
 * `gossip.<cluster>.<node>.<client's name>`, with the body of a message as the payload, and the node replies.
 *
 * @module
 * @since 0.2.0
 */
import * as Effect from "effect/Effect"
import * as Latch from "effect/Latch"
import * as Layer from "effect/Layer"
import * as Metrics from "../../node/runtime/diagnostics/Metrics.ts"
import * as ConditionLog from "../../node/runtime/diagnostics/ConditionLog.ts"
import { OutputClosed, Transport } from "../../node/runtime/transport/Transport.ts"
import { byteLength } from "../../node/protocol/JsonText.ts"
import { ErrorCode, ErrorReply } from "../../node/protocol/Message.ts"
import type { Outgoing } from "../../node/protocol/Wire.ts"
import * as Connection from "./Connection.ts"
import * as FailureTimeout from "./FailureTimeout.ts"
import * as Incoming from "./Incoming.ts"
import * as Codec from "./Codec.ts"
import * as NameDoubt from "./NameDoubt.ts"
import * as Overflow from "./Overflow.ts"
import * as Presence from "./Presence.ts"
import { isRefusal } from "./Refusal.ts"
import * as Subjects from "./Subjects.ts"
import * as Traffic from "./Traffic.ts"
import { acceptPrinted } from "../../node/runtime/transport/PlainData.ts"

export { NatsError } from "./Connection.ts"

/**
 * Which cluster a node joins, and how.
 *
 * @category models
 * @since 0.2.0
 */
export interface Options extends Omit<Connection.Options, "name"> {
  /** The name of the cluster. Several clusters may share the same NATS servers. */
  readonly cluster: string
  /** The name of this node, unique among the live nodes of the cluster. Default: the host name. */
  readonly node?: string | undefined
  /**
   * What a starting node does if no NATS server answers. If true, it waits for one attempt at each server, and then
   * fails. If false, it starts within about a second, and keeps trying in the background. Use false in a test that
   * starts the node and its server together. Default: true, but false for a service or `join` with a journal, whose
   * node can answer from its disk.
   *
   * @since 0.3.0
   */
  readonly waitForServer?: boolean | undefined
  /**
   * For how long this node may send no heartbeats before its peers declare it dead, and drop the keys that it
   * announces. It is a number of ms, or a text such as `"30s"`. Raise it for an application that blocks its event loop.
   * Default and minimum: 4.5 s. Maximum: 1 h.
   *
   * @since 0.5.0
   */
  readonly failureTimeout?: number | string | undefined
}

/**
 * Why a node had to leave its cluster: another process took its name, or the NATS server denied it access.
 *
 * @category errors
 * @since 0.2.0
 */
export const reasonOf = ({ cause }: OutputClosed): Connection.NatsError =>
  cause instanceof Connection.NatsError ? cause : new Connection.NatsError({ message: Connection.reasonOf(cause) })

/** Backpressure: after sending this many bytes, the node waits until the NATS server has read them. */
const windowBytes = 4 * 1024 * 1024

/** How long each phase of a graceful shutdown may take. */
const shutdownGrace = "450 millis"

/** The minimum time between two warnings about messages that are too large for the NATS server. */
const warningIntervalMs = 10_000

/** Makes the function that publishes a node's messages. `onDrop` is called for each message that is not sent. */
const makeSender = (
  connection: Connection.Connection,
  { maxBytesTo }: Presence.Presence,
  cluster: string,
  count: Traffic.Count,
  onDrop: () => void,
  leaving: Latch.Latch
) => {
  const dropLog = ConditionLog.make()
  /** The latest message that was dropped for its size, for as long as it would still be too large. */
  let dropped: { readonly dest: string; readonly bytes: number } | undefined
  let unflushedBytes = 0
  /** A leaving node waits for its disk without a limit, but not for a frozen NATS server. It then stops sending. */
  let hasGivenUp = false
  const giveUp = Effect.gen(function* () {
    yield* leaving.await
    yield* Effect.sleep(shutdownGrace)
    hasGivenUp = true
  })

  /**
   * Publishes one message. A reply that is too large is replaced by an error reply. Any other message that is too large
   * is dropped, and the function then returns the reason, for the log.
   */
  const publish = (message: Outgoing, print: (message: Outgoing) => string): string | undefined => {
    const { body, dest, in_reply_to, src } = message
    const text = print(message)
    const bytes = byteLength(text)
    const maxBytes = maxBytesTo(dest)
    if (bytes > maxBytes) {
      const reason = `${body.type} has ${bytes} bytes, and a server on its way has a max_payload of ${maxBytes}`
      if (in_reply_to === undefined || body.type === "error") {
        onDrop()
        dropped = { dest, bytes }
        return reason
      }
      // Keep the end of this text: the command `watch` recognizes the error by it.
      const error = ErrorReply.make({ code: ErrorCode.crash, text: `${reason}; a read may ask for a part` })
      return publish({ ...message, body: error }, print)
    }
    unflushedBytes += bytes
    count("out", body.type, bytes)
    const isPublished = connection.publish(Subjects.route(cluster, dest, src), text)
    if (!isPublished) onDrop()
    return undefined
  }

  const logDrops = (tooLarge: string | undefined): Effect.Effect<void> => {
    if (tooLarge !== undefined) {
      const text = `${tooLarge}: it is dropped; raise max_payload of the NATS server, and restart it`
      return dropLog.warn(text, { intervalMs: warningIntervalMs })
    }
    if (dropped === undefined || dropped.bytes > maxBytesTo(dropped.dest)) return Effect.void
    const text = `a message of ${dropped.bytes} bytes fits into max_payload again`
    dropped = undefined
    return dropLog.end(text)
  }

  return (messages: ReadonlyArray<Outgoing>): Effect.Effect<void> =>
    Effect.suspend(() => {
      if (hasGivenUp) return Effect.sync(() => messages.forEach(onDrop))
      const print = Codec.printer()
      let tooLarge: string | undefined
      for (const message of messages) tooLarge = publish(message, print) ?? tooLarge
      const warned = logDrops(tooLarge)
      if (unflushedBytes < windowBytes) return warned
      unflushedBytes = 0
      return Effect.andThen(warned, Effect.raceFirst(connection.flush, giveUp))
    })
}

const make = Effect.fnUntraced(function* (options: Options) {
  const { host } = yield* Connection.client
  const { cluster, failureTimeout = FailureTimeout.defaultMs, node: self = host(), waitForServer } = options
  if (/^$|\s/.test(self)) {
    return yield* new Connection.NatsError({ message: `"${self}" cannot be the name of a node: it has white space` })
  }
  // A subject cannot have an empty token, so the server would deliver nothing.
  if (cluster === "") return yield* new Connection.NatsError({ message: "the name of the cluster is empty" })
  const failureTimeoutMs = FailureTimeout.parseMs(failureTimeout)
  if (failureTimeoutMs === undefined) {
    const message = `failureTimeout: is ${failureTimeout}, but must be ${FailureTimeout.expected}; a number is in ms`
    return yield* new Connection.NatsError({ message })
  }
  const name = `maelstrom-gossip ${cluster} ${self}`
  const connection = yield* Connection.open({ ...options, name }, { waitForServer })
  const presence = yield* Presence.make(connection, cluster, self, failureTimeoutMs)
  const context = yield* Effect.context<never>()
  const onDrop = () => Metrics.messagesDropped.updateUnsafe(1, context)
  const count = Traffic.make(context)
  const isNameInDoubt = yield* NameDoubt.make(connection, presence, cluster, self)
  const overflow = yield* Overflow.make
  const incoming = yield* Incoming.make({
    connection,
    presence,
    cluster,
    self,
    count,
    onDrop,
    onPeerOverflow: overflow.onDrop,
    isNameInDoubt
  })
  const leaving = yield* Latch.make()
  const send = makeSender(connection, presence, cluster, count, onDrop, leaving)

  return Transport.of({
    members: presence.members,
    incoming: incoming.lines,
    send: acceptPrinted((messages) =>
      send(isNameInDoubt() ? messages.filter((message) => !isRefusal(message)) : messages)
    ),
    closed: Effect.mapError(
      Effect.raceFirst(presence.nameTaken, connection.refused),
      (cause) => new OutputClosed({ cause })
    ),
    onHealth: (health, components) => {
      presence.onHealth(health, components)
      overflow.onHealth(health)
    },
    onStoredData: presence.onStoredData,
    get maxBytes() {
      return connection.maxBytes()
    },
    batches: true,
    farewell: shutdownGrace,
    endIncoming: Effect.andThen(leaving.open, incoming.end)
  })
})

/**
 * Connects a node to a cluster on NATS. The package `@nats-io/transport-node` must be installed.
 *
 * @category layers
 * @since 0.2.0
 */
export const layer = (options: Options): Layer.Layer<Transport, Connection.NatsError> =>
  Layer.effect(Transport, make(options))
