/**
 * The transport of nodes on several machines: they talk over [NATS](https://nats.io), and tell each other that they are there.
 *
 * What NATS loses, for instance while its server is away, is lost without an error. Gossip finds that and repairs it. Not only nodes
 * may write to a node: a plain NATS request to `gossip.<cluster>.<node>.<your name>`, with the body of a message, is answered.
 *
 * @module
 * @since 0.2.0
 */
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Scope from "effect/Scope"
import * as Stream from "effect/Stream"
import * as Metrics from "../node/Metrics.ts"
import { OutputClosed, Transport } from "../node/Transport.ts"
import { byteLength } from "../protocol/JsonText.ts"
import { ErrorCode, ErrorReply } from "../protocol/Message.ts"
import type { Outgoing } from "../protocol/Wire.ts"
import * as Connection from "./nats/Connection.ts"
import * as Inbox from "./nats/Inbox.ts"
import * as Letters from "./nats/Letters.ts"
import * as Presence from "./nats/Presence.ts"
import * as Subjects from "./nats/Subjects.ts"
import * as Traffic from "./nats/Traffic.ts"

export { NatsError } from "./nats/Connection.ts"

/**
 * Which cluster a node joins, and how.
 *
 * @category models
 * @since 0.2.0
 */
export interface Options extends Omit<Connection.Options, "name"> {
  /** The name of the cluster. Several may share their servers. */
  readonly cluster: string
  /** The name of this node, which no other living node of the cluster may have. Left out: that of the machine. */
  readonly node?: string | undefined
}

/**
 * Why a node could not stay in its cluster: another one has taken its name, or the server does not let it in any more.
 *
 * @category errors
 * @since 0.2.0
 */
export const reasonOf = ({ cause }: OutputClosed): Connection.NatsError =>
  cause instanceof Connection.NatsError ? cause : new Connection.NatsError({ message: Connection.reasonOf(cause) })

/** How many bytes may be on their way to the server before the node waits for it. */
const window = 4 * 1024 * 1024

/** How long an interrupted node takes for its last words. With its goodbye after that, it ends within a second. */
const farewell = "500 millis"

const make = Effect.fnUntraced(function* (options: Options) {
  const { host } = yield* Connection.client
  const { cluster, node: self = host() } = options
  if (/^$|\s/.test(self)) {
    return yield* new Connection.NatsError({ message: `"${self}" cannot be the name of a node: it has white space` })
  }
  // A subject has no empty parts, so the server would carry nothing.
  if (cluster === "") return yield* new Connection.NatsError({ message: "the name of the cluster is empty" })
  const connection = yield* Connection.open({ ...options, name: `maelstrom-gossip ${cluster} ${self}` })
  const { join, members, replaced } = yield* Presence.make(connection, cluster, self)
  const maxBytes = connection.maxBytes()
  const context = yield* Effect.context<never>()
  const scope = yield* Effect.scope
  const drop = () => Metrics.messagesDropped.updateUnsafe(1, context)
  const count = Traffic.make(context)
  const inbox = yield* Inbox.make(drop)

  const take = ({ payload, reply, subject }: Connection.Message): void => {
    const from = Subjects.senderOf(subject)
    if (from === undefined || (reply !== undefined && !Subjects.isInbox(reply))) return drop()
    const sender = reply === undefined ? from : Subjects.atInbox(from, reply)
    const line = Letters.line(payload, sender, self, reply !== undefined)
    count("in", typeof line === "string" ? Traffic.typeOf(line) : "other", payload.length)
    inbox.offer(line)
  }

  /** How many bytes were sent since the node last waited for the server. */
  let sent = 0
  const post = (message: Outgoing, print: (message: Outgoing) => string): void => {
    const { body, dest, in_reply_to } = message
    const text = print(message)
    const bytes = byteLength(text)
    if (bytes > maxBytes) {
      if (in_reply_to === undefined) return drop()
      const reason = `${body.type} has ${bytes} bytes, and no message here has more than ${maxBytes}; a read may ask for a part`
      return post({ ...message, body: ErrorReply.make({ code: ErrorCode.crash, text: reason }) }, print)
    }
    sent += bytes
    count("out", body.type, bytes)
    if (!connection.publish(Subjects.inboxOf(dest) ?? Subjects.to(cluster, dest, self), text)) drop()
  }

  return Transport.of({
    members,
    incoming: Stream.unwrap(
      Effect.gen(function* () {
        // Not before, because a node may take a while to restore what it has kept.
        connection.subscribe(Subjects.of(cluster, self), take)
        connection.subscribe(Subjects.ofSome(cluster, Subjects.allNodes), take)
        connection.subscribe(Subjects.ofSome(cluster, Subjects.anyNode), take, "nodes")
        yield* Scope.provide(join, scope)
        return inbox.lines
      })
    ),
    send: (messages) =>
      Effect.suspend(() => {
        const print = Letters.printer()
        for (const message of messages) post(message, print)
        if (sent < window) return Effect.void
        sent = 0
        return connection.flush
      }),
    closed: Effect.mapError(Effect.raceFirst(replaced, connection.refused), (cause) => new OutputClosed({ cause })),
    maxBytes,
    batches: true,
    farewell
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
