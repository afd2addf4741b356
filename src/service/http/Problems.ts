/**
 * The errors of the API, as problem details (RFC 9457). `detail` says what was wrong, and what to do.
 */
import * as Effect from "effect/Effect"
import { Problem as makeProblem } from "effect/http-api/HttpApiError"
import type { RefusalKind } from "../../node/gossip/Admission.ts"

/** The status says all that a program needs, so no problem has a type of its own. */
const declare = <const Status extends number>(status: Status, title: string) =>
  ({ type: "about:blank", status, title }) as const

export class BadRequest extends makeProblem<BadRequest>()("BadRequest", declare(400, "Bad Request")) {}
export class Unauthorized extends makeProblem<Unauthorized>()("Unauthorized", declare(401, "Unauthorized")) {}
export class Forbidden extends makeProblem<Forbidden>()("Forbidden", declare(403, "Forbidden")) {}
export class NotFound extends makeProblem<NotFound>()("NotFound", declare(404, "Not Found")) {}
export class MethodNotAllowed extends makeProblem<MethodNotAllowed>()(
  "MethodNotAllowed",
  declare(405, "Method Not Allowed")
) {}
export class Conflict extends makeProblem<Conflict>()("Conflict", declare(409, "Conflict")) {}
export class Gone extends makeProblem<Gone>()("Gone", declare(410, "Gone")) {}
export class PreconditionFailed extends makeProblem<PreconditionFailed>()(
  "PreconditionFailed",
  declare(412, "Precondition Failed")
) {}
export class TooLarge extends makeProblem<TooLarge>()("TooLarge", declare(413, "Content Too Large")) {}
export class UnsupportedEncoding extends makeProblem<UnsupportedEncoding>()(
  "UnsupportedEncoding",
  declare(415, "Unsupported Media Type")
) {}
export class ExpectationFailed extends makeProblem<ExpectationFailed>()(
  "ExpectationFailed",
  declare(417, "Expectation Failed")
) {}
export class Unavailable extends makeProblem<Unavailable>()("Unavailable", declare(503, "Service Unavailable")) {}
export class NoRoom extends makeProblem<NoRoom>()("NoRoom", declare(507, "Insufficient Storage")) {}

/** Any error of the API. */
export type Problem =
  | Unauthorized
  | Forbidden
  | NotFound
  | MethodNotAllowed
  | Conflict
  | Gone
  | UnsupportedEncoding
  | ExpectationFailed
  | WriteProblem

/** What a write can fail with. */
export type WriteProblem = BadRequest | TooLarge | Unavailable | NoRoom

const problems = { invalid: BadRequest, "too-large": TooLarge, "no-room": NoRoom, "shutting-down": Unavailable }

/** The problem for a refusal by the node. */
export const ofRefusal = (kind: RefusalKind, detail: string): WriteProblem => new problems[kind]({ detail })

/** Turns the node's refusal of a call into a problem. */
export const mapRefusal = <A, R>(
  call: Effect.Effect<A, { readonly kind?: RefusalKind; readonly message: string }, R>
): Effect.Effect<A, WriteProblem, R> =>
  Effect.mapError(call, ({ kind = "invalid", message }) => ofRefusal(kind, message))
