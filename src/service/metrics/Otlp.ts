/**
 * Exports a node's metrics to an OpenTelemetry collector at an interval, and logs what goes wrong.
 *
 * The SDK's periodic reader is not used. It refuses an interval below the timeout, and at a shutdown it waits for an
 * export that hangs, so that the last export is never sent.
 */
import { randomUUID } from "node:crypto"
import * as Clock from "effect/Clock"
import * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Metric from "effect/Metric"
import * as Predicate from "effect/Predicate"
import * as Result from "effect/Result"
import * as Headers from "effect/http/Headers"
import manifest from "../../../package.json" with { type: "json" }
import * as ConditionLog from "../../node/runtime/diagnostics/ConditionLog.ts"
import { quoteAfterColon } from "../../node/text/Untrusted.ts"
import { plural } from "../../node/text/Words.ts"
import type { Snapshot } from "./MetricData.ts"
import { Renamed } from "./Names.ts"
import type { OtelConfig } from "./OtelConfig.ts"

const retryableStatuses = new Set([429, 502, 503, 504])

/** The backoff before each retry of an export. */
const backoffsMs = [500, 1000, 2000]

const parseRetryAfterMs = (header: string, nowMs: number): number =>
  Result.match(Headers.parseRetryAfter(header), {
    onSuccess: (parsed) => Duration.toMillis(Headers.retryAfterDelay(parsed, nowMs)),
    onFailure: () => 0
  })

/** `config`, with the default attributes of the resource. */
const withIdentity = (config: OtelConfig, cluster: string | undefined): OtelConfig => ({
  ...config,
  attributes: {
    // OTLP allows only one writer for a series. No name can ensure that: a cluster and its staging copy may have the
    // same names, on different NATS servers. So each process has a random id, as the semantic conventions recommend.
    "service.instance.id": randomUUID(),
    ...(cluster !== undefined && { "gossip.cluster": cluster }),
    ...config.attributes,
    "service.name": config.attributes["service.name"] || manifest.name,
    "service.version": config.attributes["service.version"] || manifest.version
  }
})

/**
 * Makes the function that attempts an export, and logs the outcome. If the data may be sent again, that function
 * returns the collector's `Retry-After` in ms, or 0 without one.
 */
const makeSend = Effect.fnUntraced(function* (config: OtelConfig) {
  const { send } = yield* Effect.promise(() => import("./Exporter.ts"))
  const { origin } = new URL(config.url)
  const [outage, rejection] = [ConditionLog.make(), ConditionLog.make()]
  const warn = (kind: unknown, reason: string) =>
    outage.warn(`metrics cannot be exported to ${origin} (${reason})`, { oncePer: kind })
  return Effect.fnUntraced(
    function* (start: Snapshot, end: Snapshot, timeoutMs: number) {
      const sending = Effect.tryPromise((signal) => send(config, { start, end }, signal))
      const answer = yield* Effect.timeout(sending, timeoutMs)
      if (answer._tag === "Refused") {
        yield* warn(answer.status, `HTTP status ${answer.status}`)
        return retryableStatuses.has(answer.status) ? parseRetryAfterMs(answer.retryAfter, end.atMs) : undefined
      }
      const { message, rejectedCount: count } = answer
      const outcome = count === 0 ? "warns" : `has rejected ${plural(count, "data point", "data points")}`
      yield* outage.end(`metrics are exported to ${origin} again`)
      yield* count === 0 && message === ""
        ? rejection.end(`the collector at ${origin} accepts all data again`)
        : rejection.warn(`the collector at ${origin} ${outcome}${quoteAfterColon(message)}`, { oncePer: count === 0 })
      return undefined
    },
    Effect.catch(({ _tag, cause }) => {
      const kind = Predicate.hasProperty(cause, "code") ? cause.code : _tag
      const reason = Predicate.isError(cause)
        ? cause.message || String(kind)
        : `no answer within ${config.timeoutMs} ms`
      return Effect.as(warn(kind, reason), 0)
    })
  )
})

/**
 * Exports the metrics of a node periodically, and a last time when the scope closes. `cluster` is undefined for a
 * standalone node.
 */
export const start = Effect.fnUntraced(function* (
  config: OtelConfig,
  metrics: Metric.MetricRegistry,
  cluster: string | undefined
) {
  const send = yield* makeSend(withIdentity(config, cluster))
  const snapshot = Effect.provideService(Metric.snapshot, Metric.MetricRegistry, new Renamed(metrics, ""))
  let since: Snapshot = { atMs: yield* Clock.currentTimeMillis, series: [] }
  const attempt = Effect.fnUntraced(function* (deadlineMs: number) {
    const now: Snapshot = { atMs: yield* Clock.currentTimeMillis, series: yield* snapshot }
    const before = since
    // Deltas count as exported while they are on their way, so that the export at a shutdown does not repeat them.
    if (config.temporality === "delta") since = now
    const retryAfterMs = yield* send(before, now, deadlineMs - now.atMs)
    if (retryAfterMs !== undefined && since === now) since = before
    return retryAfterMs
  })
  const exportNow = Effect.gen(function* () {
    const deadlineMs = (yield* Clock.currentTimeMillis) + config.timeoutMs
    for (const backoffMs of [...backoffsMs, Infinity]) {
      const retryAfterMs = yield* attempt(deadlineMs)
      if (retryAfterMs === undefined) return
      const delayMs = Math.max(retryAfterMs, backoffMs)
      // `Retry-After` also holds for the next export.
      if ((yield* Clock.currentTimeMillis) + delayMs >= deadlineMs) return yield* Effect.sleep(retryAfterMs)
      yield* Effect.sleep(delayMs)
    }
  })
  const exporting = Effect.forkDetach(Effect.forever(Effect.delay(exportNow, config.intervalMs)))
  yield* Effect.acquireRelease(exporting, (fiber) => Effect.andThen(exportNow, Fiber.interrupt(fiber)))
})
