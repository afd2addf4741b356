/**
 * The errors of the API, as problem details (RFC 9457). `detail` says what was wrong, and what to do.
 */
import * as Cause from "effect/Cause"
import * as Effect from "effect/Effect"
import { Problem } from "effect/http-api/HttpApiError"
import type { RefusalKind } from "../../node/gossip/Admission.ts"

/** The status says all that a program needs, so no problem has a type of its own. */
const declare = <const Status extends number>(status: Status, title: string) =>
  ({ type: "about:blank", status, title }) as const

export class BadRequest extends Problem<BadRequest>()("BadRequest", declare(400, "Bad Request")) {}
export class Unauthorized extends Problem<Unauthorized>()("Unauthorized", declare(401, "Unauthorized")) {}
export class Forbidden extends Problem<Forbidden>()("Forbidden", declare(403, "Forbidden")) {}
export class NotFound extends Problem<NotFound>()("NotFound", declare(404, "Not Found")) {}
export class MethodNotAllowed extends Problem<MethodNotAllowed>()(
  "MethodNotAllowed",
  declare(405, "Method Not Allowed")
) {}
export class Conflict extends Problem<Conflict>()("Conflict", declare(409, "Conflict")) {}
export class Gone extends Problem<Gone>()("Gone", declare(410, "Gone")) {}
export class PreconditionFailed extends Problem<PreconditionFailed>()(
  "PreconditionFailed",
  declare(412, "Precondition Failed")
) {}
export class TooLarge extends Problem<TooLarge>()("TooLarge", declare(413, "Content Too Large")) {}
export class Unavailable extends Problem<Unavailable>()("Unavailable", declare(503, "Service Unavailable")) {}
export class NoRoom extends Problem<NoRoom>()("NoRoom", declare(507, "Insufficient Storage")) {}

/** What a write can fail with. */
export type WriteProblem = BadRequest | TooLarge | Unavailable | NoRoom

const problems = { invalid: BadRequest, "too-large": TooLarge, "no-room": NoRoom, "shutting-down": Unavailable }

/** A call to the node. Pending ones are interrupted when it stops. */
export const read = <A, E, R>(call: Effect.Effect<A, E, R>): Effect.Effect<A, E | Unavailable, R> =>
  Effect.catchCauseIf(call, Cause.hasInterruptsOnly, () =>
    Effect.fail(new Unavailable({ detail: "this node is shutting down: ask another one" }))
  )

/** A call that the node may refuse. */
export const write = <A, R>(
  call: Effect.Effect<A, { readonly kind?: RefusalKind; readonly message: string }, R>
): Effect.Effect<A, WriteProblem, R> =>
  read(Effect.mapError(call, ({ kind = "invalid", message }) => new problems[kind]({ detail: message })))
