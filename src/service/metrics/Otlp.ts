/**
 * Sends metrics to an OpenTelemetry collector, by OTLP over HTTP.
 */
import { readFile } from "node:fs/promises"
import * as http from "node:http"
import * as https from "node:https"
import * as ConfigProvider from "effect/ConfigProvider"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Metric from "effect/Metric"
import * as Predicate from "effect/Predicate"
import * as FetchHttpClient from "effect/http/FetchHttpClient"
import * as OtlpMetrics from "effect/observability/OtlpMetrics"
import * as OtlpSerialization from "effect/observability/OtlpSerialization"
import manifest from "../../../package.json" with { type: "json" }
import { Renamed, unitOf } from "./Names.ts"
import type { OtelConfig } from "./OtelConfig.ts"

/**
 * Sets each metric's unit, and the instrumentation scope. Effect would take the unit from a label, which would be
 * exported too, and would name the scope after the service.
 */
const withUnits = ({ resourceMetrics }: OtlpMetrics.MetricsData): OtlpMetrics.MetricsData => ({
  resourceMetrics: resourceMetrics.map((resource) => ({
    ...resource,
    scopeMetrics: resource.scopeMetrics.map(({ metrics }) => ({
      scope: { name: manifest.name, version: manifest.version },
      metrics: metrics.map((metric) => ({ ...metric, unit: unitOf(metric.name) }))
    }))
  }))
})

const serialization = ({ protocol }: OtelConfig) =>
  Layer.effect(
    OtlpSerialization.OtlpSerialization,
    OtlpSerialization.OtlpSerialization.useSync((inner) => ({
      ...inner,
      metrics: (data: OtlpMetrics.MetricsData) => inner.metrics(withUnits(data))
    }))
  ).pipe(Layer.provide(protocol === "http/json" ? OtlpSerialization.layerJson : OtlpSerialization.layerProtobuf))

/**
 * Posts one export. It avoids Node's `fetch`, which takes no certificates. The TLS files are read each time, because
 * they may be rotated.
 */
const post = async ({ timeoutMs, tls, url }: OtelConfig, init: RequestInit | undefined): Promise<Response> => {
  const isSecure = url.startsWith("https:")
  const read = (file: string | undefined) => (isSecure && file !== undefined ? readFile(file) : undefined)
  const [ca, cert, key] = await Promise.all([read(tls.ca), read(tls.cert), read(tls.key)])
  const body = new Uint8Array(await new Response(init?.body).arrayBuffer())
  const headers = Object.fromEntries(new Headers(init?.headers))
  const timeout = timeoutMs === Infinity ? undefined : AbortSignal.timeout(timeoutMs)
  return new Promise((resolve, reject) => {
    const options = { method: "POST", headers, ca, cert, key, signal: init?.signal ?? undefined }
    const request = (isSecure ? https : http).request(url, options, (response) => {
      const {
        headers: { "retry-after": retryAfter = "" },
        statusCode = 0
      } = response.resume()
      // `Response` throws on any other status.
      const status = statusCode >= 200 && statusCode <= 599 ? statusCode : 502
      resolve(new Response(null, { status, headers: { "retry-after": retryAfter } }))
    })
    timeout?.addEventListener("abort", () => request.destroy(new Error(`no answer within ${timeoutMs} ms`)))
    request.on("error", reject).end(body)
  })
}

/** The `fetch` for Effect's exporter, which would swallow failures. It warns once per outage. */
const makeFetch = Effect.fnUntraced(function* (config: OtelConfig) {
  const run = Effect.runForkWith(yield* Effect.context<never>())
  let isFailing = false
  const record = (failure: string | undefined): void => {
    if (failure !== undefined && !isFailing) {
      run(Effect.logWarning(`metrics cannot be exported to ${new URL(config.url).origin} (${failure})`))
    }
    isFailing = failure !== undefined
  }
  return async (_: unknown, init?: RequestInit): Promise<Response> => {
    try {
      const response = await post(config, init)
      record(response.ok ? undefined : `HTTP status ${response.status}`)
      return response
    } catch (error) {
      if (!init?.signal?.aborted) record(Predicate.isError(error) ? error.message || error.name : String(error))
      throw error
    }
  }
})

/** Exports the metrics of a node periodically, and a last time when the scope closes. */
export const start = Effect.fnUntraced(function* (config: OtelConfig, metrics: Metric.MetricRegistry, node: string) {
  const { attributes, compression, headers, intervalMs, temporality, url } = config
  const resource = {
    serviceName: attributes["service.name"] || manifest.name,
    serviceVersion: attributes["service.version"] || manifest.version,
    attributes: { "service.instance.id": node, ...attributes }
  }
  const fetch = Layer.effect(FetchHttpClient.Fetch, makeFetch(config))
  yield* OtlpMetrics.layer({ url, resource, headers, compression, temporality, exportInterval: intervalMs }).pipe(
    Layer.provide([serialization(config), Layer.provide(FetchHttpClient.layer, fetch)]),
    Layer.build,
    Effect.provideService(Metric.MetricRegistry, new Renamed(metrics, "")),
    // Hide the environment: Effect would read the resource's variables again, and crash on an invalid value.
    Effect.provideService(ConfigProvider.ConfigProvider, ConfigProvider.fromEnv({ env: {} }))
  )
})
