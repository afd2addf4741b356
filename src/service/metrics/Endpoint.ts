/**
 * The metrics port: `/metrics` for Prometheus, `/healthz`, `/readyz` and `/readablez` for probes.
 */
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import * as Metric from "effect/Metric"
import * as PrometheusMetrics from "effect/observability/PrometheusMetrics"
import type * as Scope from "effect/Scope"
import { type Availability, describeRefusal } from "../../node/runtime/cluster/Availability.ts"
import { isReady } from "../../node/runtime/cluster/Readiness.ts"
import * as Connections from "../http/Connections.ts"
import type { ListenError } from "../ListenError.ts"
import { rename } from "./Names.ts"

/** What is served, and where. */
export interface Options {
  readonly metrics: Metric.MetricRegistry
  readonly host: string
  readonly port: number
  readonly getAvailability: () => Availability
}

interface Response {
  readonly status: number
  readonly body: string
  readonly headers?: Readonly<Record<string, string>>
}

const ok: Response = { status: 200, body: "ok\n" }

const respond = (
  { getAvailability, metrics }: Options,
  method: string | undefined,
  path: string | undefined
): Response => {
  // HAProxy's health check uses OPTIONS unless it is told otherwise.
  const isProbe = method === "OPTIONS" && (path === "/healthz" || path === "/readyz" || path === "/readablez")
  if (method !== "GET" && method !== "HEAD" && !isProbe) {
    return { status: 405, body: "Use GET or HEAD.\n", headers: { allow: "GET, HEAD" } }
  }
  switch (path) {
    case "/metrics":
      return {
        status: 200,
        body: PrometheusMetrics.formatUnsafe(Context.make(Metric.MetricRegistry, rename(metrics, "_total"))),
        headers: { "content-type": "text/plain; version=0.0.4; charset=utf-8" }
      }
    case "/healthz":
      return ok
    case "/readyz": {
      const { readiness } = getAvailability()
      return isReady(readiness) ? ok : { status: 503, body: `${readiness.reason}\n` }
    }
    case "/readablez": {
      const { isReadable, readiness } = getAvailability()
      return isReadable ? ok : { status: 503, body: `${describeRefusal(readiness)}\n` }
    }
    default:
      return { status: 404, body: "This node serves /metrics, /healthz, /readyz and /readablez.\n" }
  }
}

const contentType = { "content-type": "text/plain; charset=utf-8" }

/** Listens until the scope closes. Its connections are bounded like those of the HTTP port. */
export const serve = (options: Options): Effect.Effect<void, ListenError, Scope.Scope> =>
  Connections.listen("metrics", options, {
    handle: ({ incoming: { method, url }, outgoing, startNext }) =>
      Effect.sync(() => {
        const { body, headers, status } = respond(options, method, url?.replace(/^https?:\/\/[^/]*|\?.*/gi, ""))
        // Node leaves out the body for HEAD.
        outgoing.writeHead(status, { ...contentType, ...headers }).end(body)
        startNext()
      }),
    refuse: ({ detail = "" }) => ({ headers: contentType, body: `${detail}\n` })
  })
