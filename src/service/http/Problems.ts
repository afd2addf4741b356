/**
 * The errors of the API, as problem details (RFC 9457). `detail` says what was wrong, and what to do.
 */
import * as Effect from "effect/Effect"
import { Problem } from "effect/http-api/HttpApiError"
import { ErrorCode } from "../../node/protocol/Message.ts"
import type { Outcome, Refusal } from "./Backend.ts"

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

const fromRefusal = ({ code, isTooLarge, message: detail }: Refusal): WriteProblem => {
  if (code === ErrorCode.temporarilyUnavailable) return new Unavailable({ detail })
  if (code === ErrorCode.abort) return new NoRoom({ detail })
  return isTooLarge === true ? new TooLarge({ detail: detail.replace("message", "value") }) : new BadRequest({ detail })
}

const awaitOutcome =
  <E>(toProblem: (refusal: Refusal) => E) =>
  <A>(call: () => Promise<Outcome<A>>): Effect.Effect<A, E> =>
    Effect.flatMap(Effect.promise(call), (outcome) =>
      "refusal" in outcome ? Effect.fail(toProblem(outcome.refusal)) : Effect.succeed(outcome.value)
    )

/** Awaits a write of the backend. */
export const write = awaitOutcome(fromRefusal)

/** Awaits a read of the backend, which is refused only while the node starts or ends. */
export const read = awaitOutcome(({ message }) => new Unavailable({ detail: message }))
