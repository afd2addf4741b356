/** NATS errors, with messages for users. */
import * as Data from "effect/Data"
import * as Predicate from "effect/Predicate"
import { printable, shorten } from "../../node/text/Untrusted.ts"

/**
 * A cluster on NATS cannot be reached or joined. The message says why, and what to do.
 *
 * @category errors
 * @since 0.2.0
 */
export class NatsError extends Data.TaggedError("NatsError")<{ readonly message: string }> {}

/**
 * Another running node of the cluster has this node's name.
 *
 * @category errors
 * @since 0.10.0
 */
export class NameTaken extends NatsError {}

/**
 * The login, the TLS settings or the permissions do not let this process use NATS, so a retry is unlikely to help.
 *
 * @category errors
 * @since 0.10.0
 */
export class AccessDenied extends NatsError {}

/** Nobody subscribes to the subject of a request, so it definitely did not take effect. */
export class NoResponders extends NatsError {}

/** The server does not let this user publish to the subject of a request, so it definitely did not take effect. */
export class PublishDenied extends NatsError {}

/** The longest reason that is shown in full. A longer reason loses its middle, so the advice at its end stays. */
const maxReasonChars = 1000

/**
 * Describes an error, which may quote any text of a server. A network error often has a useful message only in its
 * `cause`.
 */
export const reasonOf = (error: unknown): string => {
  if (!Predicate.isError(error)) return String(error)
  const inner = error instanceof AggregateError ? error.errors[0] : error.cause
  const isVague = error.message === "" || error.message === "connection refused"
  if (isVague && inner !== undefined) return reasonOf(inner)
  return shorten(printable(error.message.trim()), maxReasonChars) || error.name
}
