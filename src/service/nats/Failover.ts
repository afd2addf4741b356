/**
 * Warns if a connection with a single URL could not fail over, because it would refuse the certificates of the other
 * servers that NATS advertises. Without the warning, an operator would find that out only in an outage. Each server may
 * have a different certificate, so each is dialled.
 */
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import type { ConditionLog } from "../../node/runtime/diagnostics/ConditionLog.ts"
import * as RunningTime from "../../node/runtime/environment/RunningTime.ts"
import * as Words from "../../node/text/Words.ts"
import type { Endpoint } from "./Endpoints.ts"
import type { Session, Trust } from "./Session.ts"

/** The time limit for checking one server. An advertised address may be on a network that this machine cannot reach. */
const timeoutMs = 5000

const unknown: Trust = { _tag: "Unknown" }

/** Warns if some advertised server's certificate is refused, and no other advertised server's is accepted. */
const check = Effect.fnUntraced(function* (
  log: ConditionLog,
  session: Session,
  getAdvertised: () => ReadonlyArray<Endpoint>
): Effect.fn.Return<void> {
  if (!getAdvertised().some(({ requiresTls }) => requiresTls)) return
  // Right after the login, a server may repeat its list of servers through TLS. That list allows more certificate names
  // (see `Endpoints.withAdvertised`), so wait for it with a ping.
  yield* Effect.promise(session.ping)
  const dial = (endpoint: Endpoint) =>
    Effect.promise((signal) => session.checkOther(endpoint, signal)).pipe(
      Effect.raceFirst(Effect.as(RunningTime.sleep(timeoutMs), unknown)),
      Effect.map((trust) => ({ ...trust, address: endpoint.address }))
    )
  const checked = yield* Effect.forEach(getAdvertised(), dial, { concurrency: "unbounded" })
  const refused = checked.filter((found) => found._tag === "Refused")
  const trusted = checked.find(({ _tag }) => _tag === "Trusted")
  if (trusted !== undefined) return yield* log.end(`a failover to the NATS server at ${trusted.address} is possible`)
  if (refused[0] === undefined) return
  const addresses = Words.shortList(refused.map(({ address }) => address))
  const warning = `there is no failover to the other NATS servers, at ${addresses} (${refused[0].reason}); list all servers in --nats or NATS_URL, or give their certificates a name in common`
  yield* log.warn(warning, { intervalMs: Infinity })
})

/** Checks at once, and again at each event of `changes`. The log lasts across sessions, so it also gets the end. */
export const monitor = (
  log: ConditionLog,
  session: Session,
  getAdvertised: () => ReadonlyArray<Endpoint>,
  changes: Stream.Stream<void>
): Effect.Effect<void> =>
  Stream.concat(Stream.succeed(undefined), changes).pipe(
    Stream.switchMap(() => Stream.fromEffect(check(log, session, getAdvertised))),
    Stream.runDrain
  )
