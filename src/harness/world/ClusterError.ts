/**
 * What can go wrong with a cluster in a test or a simulation: it cannot be made of these options, or a step of the test
 * fails. When a test waits in vain, the messages in flight show why, so the errors list them.
 *
 * @module
 * @since 0.1.0
 */
import * as Data from "effect/Data"
import type * as Schema from "effect/Schema"
import { print } from "../../protocol/JsonText.ts"
import type { NodeId } from "../../protocol/Message.ts"
import type { Envelope, RawBody } from "../../protocol/Wire.ts"

/**
 * From where to where a message goes, and its type.
 *
 * @category formatting
 * @since 0.1.0
 */
export const routeOf = ({ body, dest, src }: Envelope): string => `${src} → ${dest} ${body["type"]}`

const routesOf = (messages: ReadonlyArray<Envelope>): string => {
  const first = messages.slice(0, 10).map(routeOf).join(", ")
  return messages.length > 10 ? `${first} and ${messages.length - 10} more` : first
}

/**
 * A cluster cannot be made of these options. The message says which option is wrong, why, and what it takes.
 *
 * @category errors
 * @since 0.1.0
 */
export class InvalidOptions extends Data.TaggedError("InvalidOptions")<{ readonly message: string }> {}

/**
 * A request has no reply, and none will come unless time passes or a message is delivered.
 *
 * @category errors
 * @since 0.1.0
 */
export class NoReply extends Data.TaggedError("NoReply")<{
  readonly node: NodeId
  /** The request, without its `msg_id`. */
  readonly request: RawBody
  /** The messages that have been neither delivered nor lost, in the order sent. */
  readonly inFlight: ReadonlyArray<Envelope>
  /** The nodes that are down. */
  readonly down: ReadonlyArray<NodeId>
  /** The names that messages were sent to although nobody has them. */
  readonly unknown: ReadonlyArray<NodeId>
  /** The services that there are. */
  readonly services: ReadonlyArray<NodeId>
}> {
  override get message(): string {
    const { down, inFlight, node, request, services, unknown } = this
    return [
      `${node} has not answered ${request["type"]}.`,
      ...(down.length > 0 ? [`Down: ${down.join(", ")}.`] : []),
      ...(unknown.length > 0
        ? [
            `Lost, because nobody has the name: messages to ${unknown.join(", ")}. The services are ${services.join(", ")}.`
          ]
        : []),
      inFlight.length > 0
        ? `In flight: ${routesOf(inFlight)}. Deliver them, or let time pass with askWithin or TestClock.adjust.`
        : "Nothing is in flight. If a handler waits for time, let it pass with askWithin, or start with request and use TestClock.adjust."
    ].join(" ")
  }
}

/**
 * A reply is not what the test expects.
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
    return `${this.node} has replied ${print(this.reply)}, which does not fit: ${this.cause.message}`
  }
}

/**
 * The test wants to deliver a message, but none in flight fits.
 *
 * @category errors
 * @since 0.1.0
 */
export class NotInFlight extends Data.TaggedError("NotInFlight")<{
  /** The messages that have been neither delivered nor lost, in the order sent. */
  readonly inFlight: ReadonlyArray<Envelope>
}> {
  override get message(): string {
    return this.inFlight.length > 0
      ? `no message in flight fits; in flight: ${routesOf(this.inFlight)}`
      : "there is no message to deliver: nothing is in flight"
  }
}
