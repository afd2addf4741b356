/**
 * The HTTP server of a node, by which a service in any language uses it as a sidecar. Each request is admitted, routed,
 * handled, counted and answered, all in one fiber.
 *
 * The API is declared with `HttpApi`, but served on `node:http` directly. Effect's server would nearly double the
 * processor time of a read.
 */
import * as Cause from "effect/Cause"
import * as Clock from "effect/Clock"
import * as Effect from "effect/Effect"
import * as Redacted from "effect/Redacted"
import * as Result from "effect/Result"
import manifest from "../../../package.json" with { type: "json" }
import { TransfersOwnership } from "../../node/api/DefensiveCopy.ts"
import { SharesSteps } from "../../node/runtime/loop/Batcher.ts"
import * as Readiness from "../../node/runtime/cluster/Readiness.ts"
import * as Access from "./Access.ts"
import * as Body from "./Body.ts"
import * as Conditions from "./Conditions.ts"
import * as Connections from "./Connections.ts"
import * as Document from "./Document.ts"
import * as EventStreams from "./EventStreams.ts"
import * as Gate from "./Gate.ts"
import * as MapHandlers from "./handlers/Map.ts"
import * as NodeHandlers from "./handlers/Node.ts"
import * as SetHandlers from "./handlers/Set.ts"
import { limits } from "./Limits.ts"
import * as Metrics from "./Metrics.ts"
import { BadRequest, type Problem, Unavailable } from "./Problems.ts"
import { type Headers, problem, type Response } from "./Responses.ts"
import * as Router from "./Router.ts"
import { headersOf, send } from "./Send.ts"
import * as SlowClients from "./SlowClients.ts"

/** What is served, and where. */
export interface Options {
  readonly host: string
  readonly port: number
  /** The bearer token that every request must have; undefined: none. */
  readonly token: Redacted.Redacted | undefined
}

/** Refuses requests above the connection limit, except liveness probes: a busy node must not be restarted. */
const checkLoad = ({ isSurplus }: Connections.Exchange, route: Router.Route | undefined): Unavailable | undefined =>
  isSurplus && route?.name !== "alive"
    ? new Unavailable({ detail: `this node has ${limits.connections} connections, its limit` })
    : undefined

/**
 * Refuses a write that is pipelined behind an event stream, because it would not be answered for as long as the stream
 * lasts. An announcement needs no answer, because it ends with the connection.
 */
const checkPipelinedWrite = ({ openStreams }: Connections.Exchange, { name }: Router.Route): BadRequest | undefined =>
  openStreams.size > 0 && name !== "announce"
    ? new BadRequest({ detail: "a write cannot follow an event stream on its connection; nothing was written" })
    : undefined

const logDefect = (cause: Cause.Cause<unknown>): Effect.Effect<void> =>
  Cause.hasDies(cause) ? Effect.logError("a defect in an HTTP request", cause) : Effect.void

/** The response to a failed handler. An interruption means that the node has stopped during the request. */
const responseToCause = (cause: Cause.Cause<Problem>): Effect.Effect<Response> => {
  const failure = Cause.findError(cause)
  if (Result.isSuccess(failure)) return Effect.succeed(problem(failure.success))
  if (Cause.hasInterruptsOnly(cause)) {
    return Effect.succeed(
      problem(
        new Unavailable({
          detail: "this node has stopped during the request, so a write may have been made: ask another one"
        })
      )
    )
  }
  return Effect.as(logDefect(cause), problem({ status: 500, detail: "this is a bug; the node's log has the details" }))
}

const makeApp = Effect.fnUntraced(function* ({ token }: Options) {
  const clock = yield* Clock.Clock
  const gate = yield* Gate.make
  const withValue = Body.make()
  const trackSlowClient = yield* SlowClients.make
  const router = Router.make({
    ...(yield* MapHandlers.make(gate, withValue)),
    ...(yield* SetHandlers.make(withValue)),
    ...(yield* NodeHandlers.make(gate, () => Document.make(manifest.version, token !== undefined)))
  })
  const checkAccess = Access.make(token && Redacted.value(token))
  const observe = Metrics.make(router.routes, yield* Effect.context<never>())
  const isCurrent = (): boolean => Readiness.isCurrent(gate.getAvailability().readiness)

  /** The headers that HTTP demands of an error. If access is denied, the connection is also closed. */
  const headersOfError = (status: number, target: Router.Target): Headers => {
    if (status === 401) return { "www-authenticate": "Bearer", connection: "close" }
    if (status === 403) return { connection: "close" }
    if (status === 405) return { allow: router.allowedMethods(target) }
    if (status === 415) return { "accept-encoding": "identity" }
    return status === 503 ? { "retry-after": "1" } : {}
  }

  const handle = (exchange: Connections.Exchange): Effect.Effect<void> => {
    const beginNs = clock.monotonicTimeNanosUnsafe()
    const { incoming } = exchange
    const target = Router.split(incoming.url ?? "")
    const found = router.find(incoming.method ?? "", target)
    const route = Result.getOrUndefined(found)
    const isRead = route?.method === "GET"
    const { isReadable, readiness } = gate.getAvailability()
    let wasCurrent = Readiness.isCurrent(readiness)

    const answer = Effect.suspend(() => {
      const denial = checkLoad(exchange, route) ?? checkAccess(incoming, target.authority)
      if (denial !== undefined) return Effect.fail(denial)
      if (Result.isFailure(found)) return Effect.fail(found.failure)
      const { group, name, prepare, takesBody } = found.success
      const flaw =
        Body.check(incoming, takesBody) ??
        (isRead ? undefined : (Conditions.checkWrite(incoming.headers) ?? checkPipelinedWrite(exchange, found.success)))
      const call = flaw === undefined ? prepare(target, exchange) : Result.fail(flaw)
      if (Result.isFailure(call)) return Effect.fail(call.failure)
      // A watch bypasses the gate: its response begins at once, and its events wait until the node is readable.
      if (isReadable || group === "node" || name === "watch") return call.success()
      return gate.pass(found.success, () => {
        wasCurrent = isCurrent()
        return call.success()
      })
    })

    const respond = (unconditional: Response): Effect.Effect<void> => {
      let response = isRead ? Conditions.applyToRead(incoming.headers, unconditional) : unconditional
      const { status } = response
      observe(route, status, Number(clock.monotonicTimeNanosUnsafe() - beginNs) / 1e9)
      if (status === 503 && route?.name === "watch" && EventStreams.isFromEventSource(incoming)) {
        response = EventStreams.retryLater(response)
      } else if (status > 400) response = { ...response, headers: headersOfError(status, target) }
      // Report `current` only if it held both before and after the handler, which may have waited for the disk.
      return send(exchange, response, wasCurrent && isCurrent(), trackSlowClient)
    }

    return Effect.matchCauseEffect(answer, {
      onSuccess: respond,
      onFailure: (cause) => Effect.flatMap(responseToCause(cause), respond)
    }).pipe(Effect.scoped, Effect.tapCause(logDefect))
  }

  const refuse: Connections.App["refuse"] = (failure) => {
    observe(undefined, failure.status, 0)
    const response = problem(failure)
    return { headers: headersOf(response, isCurrent()), body: response.content.body }
  }

  return { handle, refuse }
})

/** Serves the local node over HTTP, until the scope closes. */
export const serve = Effect.fnUntraced(function* (options: Options) {
  yield* Connections.listen("http", options, yield* makeApp(options)).pipe(
    Effect.provideService(SharesSteps, true),
    Effect.provideService(TransfersOwnership, true)
  )
  const { host, port } = options
  yield* Effect.logInfo(`serving HTTP at http://${host.includes(":") ? `[${host}]` : host}:${port}`)
})
