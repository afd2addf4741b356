/**
 * Makes sure that a user's transport gets plain data.
 *
 * Large fields of a body, such as the values of a `read_ok`, leave the step as `Printed`: JSON text that is produced
 * lazily. The package's own transports copy that text to their output. For any other transport, it is parsed first.
 */
import * as Cause from "effect/Cause"
import * as Effect from "effect/Effect"
import * as Predicate from "effect/Predicate"
import { parsePrinted, Printed } from "../../protocol/JsonText.ts"
import type { Outgoing, RawBody } from "../../protocol/Wire.ts"
import type { Transport } from "./Transport.ts"

type Send = Transport["Service"]["send"]

/**
 * The mark is on the function, and not a field of the transport. A wrapper such as `{ ...stdio, send: record }` would
 * copy a field.
 */
const acceptsPrinted = new WeakSet<Send>()

/** Marks the `send` function of a transport that serializes `Printed` fields itself. */
export const acceptPrinted = (sendPrinted: Send): Send => {
  acceptsPrinted.add(sendPrinted)
  return sendPrinted
}

/** A `Printed` is a field of a body, or a field of the body that a `gossip_map` wraps. */
const printedDepth = 2

/** Parses the `Printed` fields in the first `depth` levels. Returns the same object if it has none. */
const parseFields = <Fields extends RawBody>(fields: Fields, depth: number): Fields => {
  const changed = Object.entries(fields).flatMap(([name, field]) => {
    if (field instanceof Printed) return [[name, parsePrinted(field)] as const]
    const plain = depth > 1 && Predicate.isObject(field) ? parseFields(field, depth - 1) : field
    return plain === field ? [] : [[name, plain] as const]
  })
  return changed.length === 0 ? fields : { ...fields, ...Object.fromEntries(changed) }
}

const toPlain = (message: Outgoing): Outgoing => ({ ...message, body: parseFields(message.body, printedDepth) })

/**
 * Makes it a defect if a `send` interrupts itself, which the node would take for its own shutdown. A fiber that was
 * interrupted from outside does not run this handler.
 */
const dieIfInterrupted = Effect.catchCauseIf(Cause.hasInterruptsOnly<never>, () =>
  Effect.die(new Error("the transport's `send` has interrupted itself; to drop messages, let it return normally"))
)

/** Sends messages with a transport, in the form that the transport accepts. */
export const send = (transport: Transport["Service"], messages: ReadonlyArray<Outgoing>): Effect.Effect<void> =>
  acceptsPrinted.has(transport.send)
    ? transport.send(messages)
    : dieIfInterrupted(Effect.suspend(() => transport.send(messages.map(toPlain))))
