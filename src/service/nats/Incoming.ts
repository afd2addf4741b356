/** The receiving side of the NATS transport: it queues the messages for a node, and turns them into lines. */
import * as Effect from "effect/Effect"
import { constFalse } from "effect/Function"
import * as Option from "effect/Option"
import * as Scope from "effect/Scope"
import * as Stream from "effect/Stream"
import type { Line } from "../../node/protocol/Lines.ts"
import type { NodeId } from "../../node/protocol/Message.ts"
import * as Codec from "./Codec.ts"
import type { Connection, Message } from "./ConnectionShape.ts"
import * as Inbox from "./Inbox.ts"
import type { Presence } from "./Presence.ts"
import { refusalOf } from "./Refusal.ts"
import * as Subjects from "./Subjects.ts"
import * as Traffic from "./Traffic.ts"

/** What the receiving side works with. */
export interface Options {
  readonly connection: Connection
  readonly presence: Pick<Presence, "intercept" | "join">
  readonly cluster: string
  readonly self: NodeId
  readonly count: Traffic.Count
  /** Called for each message that is lost because it is invalid, or because the inbox has overflowed. */
  readonly onDrop: () => void
  /** Also called if the lost message is a peer's, and the inbox has overflowed. */
  readonly onPeerOverflow: () => void
  /** Whether another process may have this node's name. The node then refuses no request. */
  readonly isNameInDoubt: () => boolean
}

/** The transport's `incoming` and `endIncoming`. */
export interface Incoming {
  readonly lines: Stream.Stream<Line>
  readonly end: Effect.Effect<void>
}

/** How long a leaving node waits for the answer to a ping. A frozen NATS server never sends it. */
const flushTimeout = "400 millis"

/** Only clients have a reply subject. */
const isFromPeer = ({ reply }: Message): boolean => reply === undefined

/** Makes the receiving side. The node joins its cluster when it begins to read, and leaves when the scope closes. */
export const make = Effect.fnUntraced(function* (options: Options): Effect.fn.Return<Incoming, never, Scope.Scope> {
  const { cluster, connection, count, isNameInDoubt, onDrop, onPeerOverflow, presence, self } = options
  const scope = yield* Effect.scope

  const decode = ({ payload, reply, subject }: Message): Line => {
    const from = Subjects.senderOf(subject)
    if (from === undefined || (reply !== undefined && !Subjects.isSafeInbox(reply))) {
      onDrop()
      return ""
    }
    const line = Codec.toLine(
      payload,
      reply === undefined ? from : Subjects.atInbox(from, reply),
      self,
      reply !== undefined
    )
    count("in", typeof line === "string" ? Traffic.typeOf(line) : "other", payload.length)
    return line
  }

  const refuse = (message: Message): void => {
    const refusal = isFromPeer(message) || isNameInDoubt() ? undefined : refusalOf(decode(message))
    if (refusal === undefined) return
    const text = Codec.printer()(refusal)
    count("out", refusal.body.type, text.length)
    connection.publish(Subjects.route(cluster, refusal.dest, self), text)
  }

  const onOverflow = (message: Message): void => {
    onDrop()
    if (isFromPeer(message)) onPeerOverflow()
  }

  const inbox = yield* Inbox.make(onOverflow, refuse)

  /** Whether the NATS server has sent nothing since the ping of `end`. A second ping would only delay the exit. */
  let isServerFrozen = false

  const enqueue = (message: Message): void => {
    isServerFrozen = false
    if (message.isNoResponders) return
    const isIntercepted = presence.intercept(message)
    if (!isIntercepted) inbox.offer(message)
  }

  let leaveQueueGroup: (() => void) | undefined
  const onServing = (isServing: boolean): void => {
    if (isServing) {
      leaveQueueGroup ??= connection.subscribe(Subjects.groupWildcard(cluster, Subjects.anyNode), enqueue, "nodes")
    } else {
      leaveQueueGroup?.()
      leaveQueueGroup = undefined
    }
  }

  // Subscribe only when the node starts reading, because replaying its journal may take a while.
  const join = Effect.gen(function* () {
    connection.subscribe(Subjects.wildcard(cluster, self), enqueue)
    connection.subscribe(Subjects.groupWildcard(cluster, Subjects.allNodes), enqueue)
    yield* Scope.provide(
      presence.join(onServing, () => isServerFrozen),
      scope
    )
    // A leaving node keeps none of its unread messages, so that their writes are refused.
    const refuseUnread = Effect.sync(() => inbox.close(constFalse))
    return Stream.ensuring(Stream.map(inbox.messages, decode), refuseUnread)
  })

  const end = Effect.gen(function* () {
    isServerFrozen = true
    // On a busy machine, messages may still wait in the socket. The answer to a ping comes after them.
    const pong = yield* Effect.timeoutOption(connection.flush, flushTimeout)
    isServerFrozen &&= Option.isNone(pong)
    // Clients can ask another node, so their requests must not delay the exit.
    yield* inbox.end(isFromPeer)
  })

  return { lines: Stream.unwrap(join), end }
})
