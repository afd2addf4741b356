/**
 * Warns if a connection with a single URL could not fail over, because it would refuse the certificates of the other
 * servers that NATS advertises. Without the warning, an operator would find that out only in an outage. Each server may
 * have a different certificate, so each is dialled.
 */
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Predicate from "effect/Predicate"
import * as Stream from "effect/Stream"
import * as RunningTime from "../../node/runtime/environment/RunningTime.ts"
import * as Words from "../../node/text/Words.ts"
import type { Endpoint } from "./Endpoints.ts"
import type { Session, Trust } from "./Session.ts"

/** The time limit for checking one server. An advertised address may be on a network that this machine cannot reach. */
const timeoutMs = 5000

const unknown: Trust = { _tag: "Unknown" }

/**
 * Returns the warning if some advertised server's certificate is refused, and no other advertised server's is accepted.
 */
const findWarning = Effect.fnUntraced(function* (
  session: Session,
  getAdvertised: () => ReadonlyArray<Endpoint>
): Effect.fn.Return<string | undefined> {
  if (!getAdvertised().some(({ requiresTls }) => requiresTls)) return undefined
  // Right after the login, a server may repeat its list of servers through TLS. That list allows more certificate names
  // (see `Endpoints.withAdvertised`), so wait for it with a ping.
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
