/**
 * One attempt at an export by OpenTelemetry's OTLP/HTTP exporter, which encodes, compresses and sends it. In the
 * executable, this module is a bundle of its own, without Effect.
 *
 * The exporter is put together as in OpenTelemetry's classes `OTLPMetricExporter`. Those classes do not fit: they add
 * the headers from the environment even if these are invalid, and tell only a global logger of rejected data points.
 */
import { subscribe, unsubscribe } from "node:diagnostics_channel"
import { readFile } from "node:fs/promises"
import { IncomingMessage } from "node:http"
import { globalAgent } from "node:https"
import { createOtlpHttpExportDelegate, httpAgentFactoryFromOptions } from "@opentelemetry/otlp-exporter-base/node-http"
import * as Transformer from "@opentelemetry/otlp-transformer"
import { defaultResource, resourceFromAttributes } from "@opentelemetry/resources"
import manifest from "../../../package.json" with { type: "json" }
import * as MetricData from "./MetricData.ts"
import type { OtelConfig } from "./OtelConfig.ts"

/** The collector's answer: acceptance, perhaps with rejected data points, or an HTTP status of failure. */
export type Answer =
  | { readonly _tag: "Accepted"; readonly rejectedCount: number; readonly message: string }
  | { readonly _tag: "Refused"; readonly status: number; readonly retryAfter: string }

const encodings = {
  "http/json": ["application/json", Transformer.JsonMetricsSerializer],
  "http/protobuf": ["application/x-protobuf", Transformer.ProtobufMetricsSerializer]
} as const

const responseChannel = "http.client.response.finish"

/** Exports the metrics of a period. It rejects if the collector has not answered, or if `signal` aborts first. */
export const send = async (config: OtelConfig, period: MetricData.Period, signal: AbortSignal): Promise<Answer> => {
  const { attributes, compression, headers, protocol, temporality, tls, url } = config
  // The TLS files may be rotated, so each export reads them, and has an exporter of its own.
  const read = (file: string | undefined) => (url.startsWith("https:") && file ? readFile(file) : undefined)
  const [ca, cert, key] = await Promise.all([read(tls.ca), read(tls.cert), read(tls.key)])
  // Under NODE_USE_ENV_PROXY or --use-env-proxy, Node.js gives the proxy's variables only to its global agents.
  const options = { ca, cert, key, proxyEnv: globalAgent.options.proxyEnv }
  const agent = await httpAgentFactoryFromOptions(options)(new URL(url).protocol)
  // An abort closes the connection. With the agent's `signal` option, a later socket would throw an uncaught error.
  signal.addEventListener("abort", () => agent.destroy())
  const [contentType, { deserializeResponse, serializeRequest }] = encodings[protocol]
  let response: Transformer.IExportMetricsServiceResponse | undefined
  const exporter = createOtlpHttpExportDelegate(
    {
      url,
      compression,
      // Turns off the exporter's retries. They would hide each failure, and the counts that wait, for up to 10 s.
      timeoutMillis: 0,
      concurrencyLimit: 1,
      // A destroyed agent can still connect. So check for an abort here, at the exporter's last await before that.
      headers: async () => {
        signal.throwIfAborted()
        return { ...headers, "content-type": contentType }
      },
      userAgent: Object.entries(headers).find(([name]) => name.toLowerCase() === "user-agent")?.[1] ?? "",
      agentFactory: () => agent
    },
    { serializeRequest, deserializeResponse: (bytes) => (response = deserializeResponse(bytes)) },
    "otlp_http_metric_exporter",
    Transformer.MetricsExporterMetricsHelper,
    undefined
  )
  const resource = defaultResource().merge(resourceFromAttributes(attributes))
  const scope = { name: manifest.name, version: manifest.version }
  const scopeMetrics = [{ scope, metrics: MetricData.ofPeriod(period, temporality) }]
  // The exporter reports neither a retryable status nor its `Retry-After`. The process makes no other HTTP requests.
  let last: IncomingMessage | undefined
  const onResponse = (event: unknown) => {
    const message: unknown = Reflect.get(Object(event), "response")
    if (message instanceof IncomingMessage) last = message
  }
  subscribe(responseChannel, onResponse)
  const { error } = await new Promise<{ readonly error?: Error }>((resolve) =>
    exporter.export({ resource, scopeMetrics }, resolve)
  ).finally(() => unsubscribe(responseChannel, onResponse))
  const status = last?.statusCode ?? 0
  if (error !== undefined && status >= 300)
    return { _tag: "Refused", status, retryAfter: last?.headers["retry-after"] ?? "" }
  if (error !== undefined) throw error
  // OTLP's JSON may write the count as a string.
  const { errorMessage, rejectedDataPoints } = response?.partialSuccess ?? {}
  return { _tag: "Accepted", rejectedCount: Number(rejectedDataPoints) || 0, message: errorMessage ?? "" }
}
