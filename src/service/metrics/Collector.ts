/**
 * Delivers exports to an OpenTelemetry collector, and handles its responses as OTLP/HTTP specifies.
 *
 * https://opentelemetry.io/docs/specs/otlp/#otlphttp-response
 */
import { readFile } from "node:fs/promises"
import * as http from "node:http"
import * as https from "node:https"
import * as Clock from "effect/Clock"
import * as Data from "effect/Data"
import * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import * as Predicate from "effect/Predicate"
import * as Result from "effect/Result"
import * as Schedule from "effect/Schedule"
import * as Headers from "effect/http/Headers"
import * as ConditionLog from "../../node/runtime/diagnostics/ConditionLog.ts"
import { quoteAfterColon } from "../../node/text/Untrusted.ts"
import { plural } from "../../node/text/Words.ts"
import * as ExportResponse from "./ExportResponse.ts"
import type { OtelConfig } from "./OtelConfig.ts"

/** One encoded export. */
export interface Export {
  readonly headers: Readonly<Record<string, string>>
  readonly body: Uint8Array
}

/** The collector has not accepted an export. */
export class ExportError extends Data.TaggedError("ExportError")<{
  readonly message: string
  /** Whether the same data may be sent again. */
  readonly isRetryable: boolean
  /** How long the collector has asked to be left alone, by `Retry-After`. */
  readonly retryAfter: Duration.Duration
}> {}

interface Response {
  readonly status: number
  readonly headers: http.IncomingHttpHeaders
  readonly body: Buffer
}

/** A response has a count and a message at most. The rest of a longer body is not read. */
const maxResponseBytes = 64 * 1024

/**
 * Posts one export. It avoids Node's `fetch`, which takes no certificates. The TLS files are read each time, because
 * they may be rotated.
 */
const post = async ({ tls, url }: OtelConfig, { body, headers }: Export, signal: AbortSignal): Promise<Response> => {
  const isSecure = url.startsWith("https:")
  const read = (file: string | undefined) => (isSecure && file !== undefined ? readFile(file) : undefined)
  const [ca, cert, key] = await Promise.all([read(tls.ca), read(tls.cert), read(tls.key)])
  const response = await new Promise<http.IncomingMessage>((resolve, reject) => {
    const options = { method: "POST", headers, ca, cert, key, signal }
    ;(isSecure ? https : http).request(url, options, resolve).on("error", reject).end(body)
  })
  let received = Buffer.alloc(0)
  for await (const chunk of response) {
    received = Buffer.concat([received, chunk])
    if (received.length > maxResponseBytes) break
  }
  return { status: response.statusCode ?? 0, headers: response.headers, body: received }
}

const retryableStatuses = new Set([429, 502, 503, 504])

const noResponse = (message: string): ExportError =>
  new ExportError({ message, isRetryable: true, retryAfter: Duration.zero })

const attempt = Effect.fnUntraced(function* (config: OtelConfig, data: Export) {
  const { body, headers, status } = yield* Effect.tryPromise({
    try: (signal) => post(config, data, signal),
    catch: (error) => noResponse(Predicate.isError(error) ? error.message || error.name : String(error))
  }).pipe(
    Effect.timeoutOrElse({
      duration: config.timeoutMs,
      orElse: () => Effect.fail(noResponse(`no answer within ${config.timeoutMs} ms`))
    })
  )
  if (status >= 200 && status < 300) return ExportResponse.decode(headers["content-type"] ?? "", body)
  const nowMs = yield* Clock.currentTimeMillis
  const retryAfter = Result.match(Headers.parseRetryAfter(headers["retry-after"] ?? ""), {
    onSuccess: (header) => Headers.retryAfterDelay(header, nowMs),
    onFailure: () => Duration.zero
  })
  const isRetryable = retryableStatuses.has(status)
  return yield* new ExportError({ message: `HTTP status ${status}`, isRetryable, retryAfter })
})

/** The retries take a few seconds in all, so that they hardly delay the next export. */
const retries = { schedule: Schedule.jittered(Schedule.exponential("500 millis")), times: 3 }

/** Makes the function that delivers an export, with retries. It logs outages and rejected data points. */
export const makeSend = (config: OtelConfig): ((data: Export) => Effect.Effect<void, ExportError>) => {
  const { origin } = new URL(config.url)
  const [outage, rejection] = [ConditionLog.make(), ConditionLog.make()]
  const logResponse = ({ message, rejectedCount }: ExportResponse.PartialSuccess): Effect.Effect<void> => {
    if (rejectedCount === 0 && message === "") return rejection.end(`the collector at ${origin} accepts all data again`)
    const verdict = rejectedCount === 0 ? "warns" : `has rejected ${plural(rejectedCount, "data point", "data points")}`
    return rejection.warn(`the collector at ${origin} ${verdict}${quoteAfterColon(message)}`, { onlyIfChanged: true })
  }
  // `Retry-After` also holds after the last retry, for the next export.
  const onFailure = ({ isRetryable, message, retryAfter }: ExportError) =>
    Effect.andThen(
      outage.warn(`metrics cannot be exported to ${origin} (${message})`, { onlyIfChanged: true }),
      isRetryable ? Effect.sleep(retryAfter) : Effect.void
    )
  return (data) =>
    attempt(config, data).pipe(
      Effect.tapError(onFailure),
      Effect.retry({ ...retries, while: ({ isRetryable }) => isRetryable }),
      Effect.tap(outage.end(`metrics are exported to ${origin} again`)),
      Effect.flatMap(logResponse)
    )
}
