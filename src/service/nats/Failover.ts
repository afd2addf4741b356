/**
 * Warns if a connection with one URL has no failover, because it must refuse the certificates of the other servers that NATS advertises.
 * That would otherwise show only in an outage. One server's certificate tells nothing of the others', so each is dialled.
 */
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Predicate from "effect/Predicate"
import * as Stream from "effect/Stream"
import * as RunningTime from "../../node/runtime/environment/RunningTime.ts"
import * as Words from "../../node/text/Words.ts"
import type { Endpoint } from "./Endpoints.ts"
import type { Session, Trust } from "./Session.ts"

/** An advertised address may be on a network that this machine does not reach. */
const timeoutMs = 5000

const unknown: Trust = { _tag: "Unknown" }

/** The warning, if some server is refused and no other would do. */
const findWarning = Effect.fnUntraced(function* (
  session: Session,
  getAdvertised: () => ReadonlyArray<Endpoint>
): Effect.fn.Return<string | undefined> {
  if (!getAdvertised().some(({ requiresTls }) => requiresTls)) return undefined
  // A server may repeat its list through TLS right after the login, and that list is trusted further.
  yield* Effect.promise(session.ping)
  const check = (endpoint: Endpoint) =>
    Effect.promise((signal) => session.checkOther(endpoint, signal)).pipe(
      Effect.raceFirst(Effect.as(RunningTime.sleep(timeoutMs), unknown)),
      Effect.map((trust) => ({ ...trust, address: endpoint.address }))
    )
  const checked = yield* Effect.forEach(getAdvertised(), check, { concurrency: "unbounded" })
  const refused = checked.filter((found) => found._tag === "Refused")
  if (refused[0] === undefined || checked.some(({ _tag }) => _tag === "Trusted")) return undefined
  const addresses = Words.shortList(refused.map(({ address }) => address))
  return `there is no failover to the other NATS servers, at ${addresses} (${refused[0].reason}); list all servers in --nats or NATS_URL, or give their certificates a name in common`
})

/** Checks at once, and again at each event of `changes`, until it has warned. */
export const warnIfLost = Effect.fnUntraced(function* (
  session: Session,
  getAdvertised: () => ReadonlyArray<Endpoint>,
  changes: Stream.Stream<void>
): Effect.fn.Return<void> {
  const warning = yield* Stream.concat(Stream.succeed(undefined), changes).pipe(
    Stream.switchMap(() => Stream.fromEffect(findWarning(session, getAdvertised))),
    Stream.filter(Predicate.isString),
    Stream.runHead
  )
  if (Option.isSome(warning)) yield* Effect.logWarning(warning.value)
})
