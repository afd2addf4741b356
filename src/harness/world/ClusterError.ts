/**
 * Errors of a test cluster or a simulation: invalid options, or a failed test step. Errors about a missing message list
 * the messages in flight, which usually explain it.
 *
 * @module
 * @since 0.1.0
 */
import * as Data from "effect/Data"
import type * as Schema from "effect/Schema"
import { print } from "../../node/protocol/JsonText.ts"
import type { NodeId } from "../../node/protocol/Message.ts"
import type { Envelope, RawBody } from "../../node/protocol/Wire.ts"

/**
 * Formats the source, destination and type of a message.
 *
 * @param message A message in flight, or one that a node has sent.
 * @category formatting
 * @since 0.1.0
 */
export const routeOf = ({ body, dest, src }: Envelope): string => `${src} → ${dest} ${body["type"]}`

const routesOf = (messages: ReadonlyArray<Envelope>): string => {
  const first = messages.slice(0, 10).map(routeOf).join(", ")
  return messages.length > 10 ? `${first} and ${messages.length - 10} more` : first
}

const timeAdvice =
  "If a handler waits for time, let it pass with askWithin, or start with request and use TestClock.adjust. " +
  "The cluster does not wait for real I/O."

const returnAdvice =
  "No handler is still running. An output is sent only if it is returned, as in " +
  "`return [reply(body), send(peer, message)]`."

/**
 * The options of a cluster are invalid. The message names the option, the problem and the accepted values.
 *
 * @category errors
 * @since 0.1.0
 */
export class InvalidOptions extends Data.TaggedError("InvalidOptions")<{ readonly message: string }> {}

/**
 * A request has no reply, and none will come unless time advances or a message is delivered.
 *
 * @category errors
 * @since 0.1.0
 */
export class NoReply extends Data.TaggedError("NoReply")<{
  readonly node: NodeId
  /** The request, without its `msg_id`. */
  readonly request: RawBody
  /** The messages that have been neither delivered nor lost, in send order. */
  readonly inFlight: ReadonlyArray<Envelope>
  /** The nodes that are down. */
  readonly down: ReadonlyArray<NodeId>
  /** The destinations of messages that matched no node or service. */
  readonly unknown: ReadonlyArray<NodeId>
  /** The available services. */
  readonly services: ReadonlyArray<NodeId>
  /**
   * Whether a handler is still running, or the request went to a component that may answer at a later input. Default:
   * true.
   *
   * @since 0.8.11
   */
  readonly mayAnswerLater?: boolean
}> {
  override get message(): string {
    const { down, inFlight, mayAnswerLater = true, node, request, services, unknown } = this
    return [
      `${node} has not answered ${request["type"]}.`,
      ...(down.length > 0 ? [`Down: ${down.join(", ")}.`] : []),
      ...(unknown.length > 0
        ? [
            `Lost, because the destination is unknown: messages to ${unknown.join(", ")}. The services are ${services.join(", ")}.`
          ]
        : []),
      ...(inFlight.length > 0
        ? [`In flight: ${routesOf(inFlight)}. Deliver them, or let time pass with askWithin or TestClock.adjust.`]
        : ["Nothing is in flight.", ...(mayAnswerLater ? [timeAdvice] : down.includes(node) ? [] : [returnAdvice])])
    ].join(" ")
  }
}

/**
 * A reply does not match the schema that the test expects.
 *
 * @category errors
 * @since 0.1.0
 */
export class WrongReply extends Data.TaggedError("WrongReply")<{
  readonly node: NodeId
  readonly reply: RawBody
  readonly cause: Schema.SchemaError
}> {
  override get message(): string {
    return `${this.node} has replied ${print(this.reply)}, which does not match the schema: ${this.cause.message}`
  }
}

/**
 * The test asked to deliver a message, but no message in flight matches.
 *
 * @category errors
 * @since 0.1.0
 */
export class NotInFlight extends Data.TaggedError("NotInFlight")<{
  /** The messages that have been neither delivered nor lost, in send order. */
  readonly inFlight: ReadonlyArray<Envelope>
}> {
  override get message(): string {
    return this.inFlight.length > 0
      ? `no message in flight matches; in flight: ${routesOf(this.inFlight)}`
      : "there is no message to deliver: nothing is in flight"
  }
}
