/**
 * One attempt at an export over OTLP/HTTP. Effect's `OtlpSerialization` encodes it. That module is unstable, so only
 * the executable, which bundles its own Effect, may import this file; the library must not.
 */
import { readFile } from "node:fs/promises"
import * as http from "node:http"
import * as https from "node:https"
import { buffer } from "node:stream/consumers"
import { gzipSync } from "node:zlib"
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import type * as HttpBody from "effect/http/HttpBody"
import * as OtlpResource from "effect/observability/OtlpResource"
import * as OtlpSerialization from "effect/observability/OtlpSerialization"
import * as Result from "effect/Result"
import manifest from "../../../package.json" with { type: "json" }
import * as MetricData from "./MetricData.ts"
import type { OtelConfig } from "./OtelConfig.ts"
import * as Refusal from "./Refusal.ts"

/** The collector's answer: acceptance, perhaps with rejected data points, or an HTTP status of failure. */
export type Answer =
  | { readonly _tag: "Accepted"; readonly rejectedCount: number; readonly message: string }
  | {
      readonly _tag: "Refused"
      readonly status: number
      readonly retryAfter: string
      /** Waits for the body, and returns the reason that it gives; empty if it gives none. It never rejects. */
      readonly readReason: () => Promise<string>
    }

const layers = { "http/json": OtlpSerialization.layerJson, "http/protobuf": OtlpSerialization.layerProtobuf }

const userAgent = `${manifest.name}/${manifest.version}`
const maxResponseBytes = 4 * 1024 * 1024

/** Posts a request, and resolves when the head of the response has arrived. */
const post = async (
  config: OtelConfig,
  { body, contentType }: HttpBody.Uint8Array,
  signal: AbortSignal
): Promise<http.IncomingMessage> => {
  const { compression, tls, url } = config
  const { Agent, request } = url.startsWith("https:") ? https : http
  // The TLS files may be rotated, so each export reads them, and has an agent of its own.
  const read = (file: string | undefined) => (url.startsWith("https:") && file ? readFile(file) : undefined)
  const [ca, cert, key] = await Promise.all([read(tls.ca), read(tls.cert), read(tls.key)])
  signal.throwIfAborted()
  // Under NODE_USE_ENV_PROXY or --use-env-proxy, Node.js gives the proxy's variables only to its global agents.
  const agent = new Agent({ ca, cert, key, proxyEnv: https.globalAgent.options.proxyEnv })
  // A request gets its socket only once a proxy's tunnel is ready. Until then, and if the proxy refuses, Node.js
  // neither closes that socket at an abort nor always listens for its errors.
  const connect = agent.createConnection.bind(agent)
  agent.createConnection = (options, callback) => {
    const socket = connect(options, callback)
    socket?.on("error", constVoid)
    signal.addEventListener("abort", () => socket?.destroy())
    return socket
  }
  const headers = { ...config.headers, "content-type": contentType }
  const outgoing = request(url, { method: "POST", agent, headers })
  outgoing.setHeader("user-agent", `${outgoing.getHeader("user-agent") ?? ""} ${userAgent}`.trim())
  if (compression === "gzip") outgoing.setHeader("content-encoding", "gzip")
  outgoing.end(compression === "gzip" ? gzipSync(body) : body)
  return new Promise((resolve, reject) => {
    // The listener for errors stays, because the connection can also fail after the head has arrived.
    outgoing.on("response", resolve).on("error", reject)
    signal.addEventListener("abort", () => reject(signal.reason))
  })
}

/** The body of a response; empty if it breaks off. It rejects if the body is too long. */
const readBody = async (response: http.IncomingMessage): Promise<Uint8Array> => {
  let bytes = 0
  response.on("data", ({ length }: Buffer) => {
    bytes += length
    if (bytes > maxResponseBytes) response.destroy()
  })
  const body = await buffer(response).catch(() => new Uint8Array())
  if (bytes > maxResponseBytes) throw new Error(`its response has more than ${maxResponseBytes} bytes`)
  return body
}

/** Exports the metrics of a period. It rejects if there is no answer. Abort `signal` to close the connection. */
export const send = async (config: OtelConfig, period: MetricData.Period, signal: AbortSignal): Promise<Answer> => {
  const serialization = Effect.runSync(Effect.provide(OtlpSerialization.OtlpSerialization, layers[config.protocol]))
  const resource = OtlpResource.make({ attributes: config.attributes })
  const scope = { name: manifest.name, version: manifest.version }
  const scopeMetrics = [{ scope, metrics: MetricData.ofPeriod(period, config.temporality) }]
  const request = serialization.metrics({ resourceMetrics: [{ resource, scopeMetrics }] })
  if (request._tag !== "Uint8Array") throw new Error(`Effect has encoded the metrics as ${request._tag}, not as bytes`)
  const response = await post(config, request, signal)
  const { headers, statusCode: status = 0 } = response
  if (status < 200 || status >= 300) {
    const readReason = (): Promise<string> =>
      readBody(response).then(
        (body) => Refusal.reasonOf(headers["content-type"] ?? "", body),
        () => ""
      )
    return { _tag: "Refused", status, retryAfter: headers["retry-after"] ?? "", readReason }
  }
  const body = await readBody(response)
  // The status says that the data is accepted, even if the body breaks off or is malformed.
  const partial = Result.getOrUndefined(Result.try(() => serialization.partialSuccess?.(body)))
  return { _tag: "Accepted", rejectedCount: partial?.rejected || 0, message: partial?.message ?? "" }
}
