/**
 * The metrics port: `/metrics` for Prometheus, `/healthz` and `/readyz` for probes.
 */
import { createServer } from "node:http"
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import * as Metric from "effect/Metric"
import * as PrometheusMetrics from "effect/observability/PrometheusMetrics"
import { isReady, type Readiness } from "../../node/runtime/transport/Readiness.ts"
import { ListenError } from "../ListenError.ts"
import { Renamed } from "./Names.ts"

/** What is served, and where. */
export interface Options {
  readonly metrics: Metric.MetricRegistry
  readonly host: string
  readonly port: number
  readonly getReadiness: () => Readiness
}

interface Response {
  readonly status: number
  readonly body: string
  readonly headers?: Readonly<Record<string, string>>
}

const ok: Response = { status: 200, body: "ok\n" }

const respond = (
  { getReadiness, metrics }: Options,
  method: string | undefined,
  path: string | undefined
): Response => {
  // HAProxy's health check uses OPTIONS unless it is told otherwise.
  const isProbe = method === "OPTIONS" && (path === "/healthz" || path === "/readyz")
  if (method !== "GET" && method !== "HEAD" && !isProbe) {
    return { status: 405, body: "Use GET or HEAD.\n", headers: { allow: "GET, HEAD" } }
  }
  switch (path) {
    case "/metrics":
      return {
        status: 200,
        body: PrometheusMetrics.formatUnsafe(Context.make(Metric.MetricRegistry, new Renamed(metrics, "_total"))),
        headers: { "content-type": "text/plain; version=0.0.4; charset=utf-8" }
      }
    case "/healthz":
      return ok
    case "/readyz": {
      const readiness = getReadiness()
      return isReady(readiness) ? ok : { status: 503, body: `${readiness.reason}\n` }
    }
    default:
      return { status: 404, body: "This node serves /metrics, /healthz and /readyz.\n" }
  }
}

/** Listens until the scope closes. */
export const serve = Effect.fnUntraced(function* (options: Options) {
  const { host, port } = options
  const server = createServer(({ method, url }, response) => {
    const { body, headers, status } = respond(options, method, url?.replace(/^https?:\/\/[^/]*|\?.*/gi, ""))
    // Node leaves out the body for HEAD.
    response.writeHead(status, { "content-type": "text/plain; charset=utf-8", ...headers }).end(body)
  })
  yield* Effect.acquireRelease(
    Effect.callback<void, ListenError>((resume) => {
      server.once("error", ({ message }) => resume(Effect.fail(new ListenError({ server: "metrics", port, message }))))
      server.listen(port, host, () => resume(Effect.void))
    }),
    () =>
      Effect.sync(() => {
        server.close()
        server.closeAllConnections()
      })
  )
})
