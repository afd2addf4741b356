/**
 * The HTTP server of a node, by which a service in any language uses it as a sidecar. It admits requests, and hands them to the
 * router.
 */
import * as NodeHttpServer from "@effect/platform-node/NodeHttpServer"
import * as NodeHttpServerRequest from "@effect/platform-node/NodeHttpServerRequest"
import * as Cause from "effect/Cause"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Redacted from "effect/Redacted"
import * as Result from "effect/Result"
import * as HttpRouter from "effect/http/HttpRouter"
import * as HttpServer from "effect/http/HttpServer"
import { HttpServerRequest } from "effect/http/HttpServerRequest"
import * as HttpServerRespondable from "effect/http/HttpServerRespondable"
import * as HttpServerResponse from "effect/http/HttpServerResponse"
import * as HttpApiBuilder from "effect/http-api/HttpApiBuilder"
import manifest from "../../../package.json" with { type: "json" }
import { boundedScope } from "../BoundedScope.ts"
import * as Access from "./Access.ts"
import { api } from "./Api.ts"
import * as Conditions from "./Conditions.ts"
import * as Connections from "./Connections.ts"
import * as Document from "./Document.ts"
import * as MapHandlers from "./handlers/Map.ts"
import * as Middleware from "./handlers/Middleware.ts"
import * as NodeHandlers from "./handlers/Node.ts"
import * as SetHandlers from "./handlers/Set.ts"
import { limits } from "./Limits.ts"
import { Unavailable } from "./Problems.ts"
import * as Target from "./Target.ts"

/** What is served, and where. */
export interface Options {
  readonly host: string
  readonly port: number
  /** The bearer token that every request must have; undefined: none. */
  readonly token: Redacted.Redacted | undefined
}

/** Browsers must not keep a response, guess its type, or embed it in a page. */
const commonHeaders = {
  "cache-control": "no-store",
  "x-content-type-options": "nosniff",
  "cross-origin-resource-policy": "same-origin"
}

const headersOfStatus = (status: number, target: string): Readonly<Record<string, string>> => {
  if (status === 401) return { "www-authenticate": "Bearer" }
  if (status === 405) return { allow: Target.allowedMethods(target) }
  return status === 503 ? { "retry-after": "1" } : {}
}

const makeRouter = ({ token }: Options, closing: Effect.Effect<void>) => {
  const makeDocument = () => Document.make(manifest.version, token !== undefined)
  const handlers = HttpApiBuilder.layer(api).pipe(
    Layer.provide([MapHandlers.layer(closing), SetHandlers.layer, NodeHandlers.layer(makeDocument)]),
    Layer.provide(Middleware.layer)
  )
  return HttpRouter.toHttpEffect(Layer.provide(handlers, HttpServer.layerServices)).pipe(
    // The schema of a key has its limit, and says so.
    Effect.provideService(HttpRouter.RouterConfig, { maxParamLength: Infinity })
  )
}

const hasBody = ({ headers }: HttpServerRequest): boolean =>
  "transfer-encoding" in headers || Number(headers["content-length"]) > 0

const logDefect = (cause: Cause.Cause<unknown>): Effect.Effect<void> =>
  Cause.hasDies(cause) ? Effect.logError("a defect in an HTTP request", cause) : Effect.void

/** What happens to every request, before and after the router. */
const makeApp = (
  { isSurplus }: Connections.Listener,
  router: Effect.Success<ReturnType<typeof makeRouter>>,
  { token }: Options
) => {
  const checkAccess = Access.make(token && Redacted.value(token))

  const route = (request: HttpServerRequest, target: string) => {
    const url = Target.resolve(request.method, target)
    if (Result.isFailure(url)) return HttpServerRespondable.toResponse(url.failure)
    const problem = Conditions.checkWrite(request.method, request.headers)
    if (problem !== undefined) return HttpServerRespondable.toResponse(problem)
    return Effect.provideService(router, HttpServerRequest, request.modify({ url: url.success }))
  }

  return Effect.gen(function* () {
    const request = yield* HttpServerRequest
    const incoming = NodeHttpServerRequest.toIncomingMessage(request)
    const target = incoming.url ?? ""
    const denial = isSurplus(incoming.socket)
      ? new Unavailable({ detail: `this node has ${limits.connections} connections, its limit` })
      : checkAccess(request.headers)
    const response = yield* denial === undefined ? route(request, target) : HttpServerRespondable.toResponse(denial)
    // A client such as urllib reads the response only after it has sent all. So the rest of a refused body is discarded until the close.
    const isUnread = !incoming.complete && hasBody(request)
    if (isUnread) incoming.resume()
    return HttpServerResponse.setHeaders(response, {
      ...commonHeaders,
      ...headersOfStatus(response.status, target),
      ...(isUnread || denial !== undefined ? { connection: "close" } : {})
    })
  }).pipe(Effect.tapCause(logDefect))
}

/** The scope of the requests in progress. Its end is bounded, because the withdrawal of an announcement may wait for a failed disk. */
const requestScope = boundedScope("100 millis")

/** Serves the node that this is a part of, until the scope closes. */
export const serve = Effect.fnUntraced(function* (options: Options) {
  const closing = yield* Deferred.make<void>()
  const listener = Connections.make()
  const app = makeApp(listener, yield* makeRouter(options, Deferred.await(closing)), options)
  // Not `NodeHttpServer.make`: that takes over every request with `Upgrade`, which Java's client and `curl --http2` send unasked.
  const handle = yield* NodeHttpServer.makeHandler(app, { scope: yield* requestScope })
  yield* listener.listen(options, handle)
  yield* Effect.addFinalizer(() => Deferred.succeed(closing, undefined))
  const { host, port } = options
  yield* Effect.logInfo(`serving HTTP at http://${host.includes(":") ? `[${host}]` : host}:${port}`)
})
