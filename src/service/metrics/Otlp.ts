/**
 * Exports a node's metrics to an OpenTelemetry collector at an interval, and logs what goes wrong.
 *
 * Effect's `OtlpExporter` is not used. It retries after a fixed second, without backoff or jitter, and ignores the
 * `Retry-After` of a 503.
 */
import { randomUUID } from "node:crypto"
import * as Clock from "effect/Clock"
import * as Context from "effect/Context"
import * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Metric from "effect/Metric"
import * as Option from "effect/Option"
import * as Predicate from "effect/Predicate"
import * as Random from "effect/Random"
import * as Result from "effect/Result"
import * as Headers from "effect/http/Headers"
import manifest from "../../../package.json" with { type: "json" }
import * as ConditionLog from "../../node/runtime/diagnostics/ConditionLog.ts"
import { quoteAfterColon } from "../../node/text/Untrusted.ts"
import { plural } from "../../node/text/Words.ts"
import type { Period, Snapshot } from "./MetricData.ts"
import { rename } from "./Names.ts"
import type { OtelConfig } from "./OtelConfig.ts"

const retryableStatuses = new Set([429, 502, 503, 504])

/** The backoff before each retry of an export. */
const backoffsMs = [500, 1000, 2000]

/** A retry is delayed at random by up to this share of its backoff, so that the nodes do not all retry together. */
const jitterShare = 0.5

/** The status with which a collector refuses data as invalid. Only its response can tell what is wrong. */
const badRequest = 400

/** How long to wait for the body of that response. The status alone decides what happens to the export. */
const reasonTimeout = "1 second"

const parseRetryAfterMs = (header: string, nowMs: number): number =>
  Result.match(Headers.parseRetryAfter(header), {
    onSuccess: (parsed) => Duration.toMillis(Headers.retryAfterDelay(parsed, nowMs)),
    onFailure: () => 0
  })

/** The delay before a retry. A `Retry-After` gets the jitter too, because a collector gives all nodes the same. */
const drawDelayMs = (backoffMs: number, retryAfterMs: number): Effect.Effect<number> =>
  Effect.map(Random.next, (share) => Math.max(backoffMs, retryAfterMs) + share * jitterShare * backoffMs)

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

/** How an attempt at an export has ended. `retryAfterMs` is the collector's `Retry-After`, or 0 without one. */
type Attempt = { readonly _tag: "Done" } | { readonly _tag: "Retry"; readonly retryAfterMs: number }

const done: Attempt = { _tag: "Done" }

const retryAfter = (retryAfterMs: number): Attempt => ({ _tag: "Retry", retryAfterMs })

/** Makes the function that attempts an export, and logs the outcome. */
const makeAttemptExport = Effect.fnUntraced(function* (config: OtelConfig) {
  // The exporter loads Node's TLS and zlib, which take megabytes that a node without a collector need not spend.
  const Exporter = yield* Effect.promise(() => import("./Exporter.ts"))
  const { origin } = new URL(config.url)
  const outage = ConditionLog.make()
  const rejection = ConditionLog.make()
  const warn = (kind: unknown, reason: string) =>
    outage.warn(`metrics cannot be exported to ${origin} (${reason})`, { oncePer: kind })
  return Effect.fnUntraced(
    function* (period: Period, timeoutMs: number) {
      const signal = yield* Effect.abortSignal
      const sending = Effect.tryPromise(() => Exporter.send(config, period, signal))
      const answer = yield* Effect.timeout(sending, timeoutMs)
      if (answer._tag === "Refused") {
        const { readReason, status } = answer
        const reason =
          status === badRequest ? yield* Effect.timeoutOption(Effect.promise(readReason), reasonTimeout) : Option.none()
        yield* warn(status, `HTTP status ${status}${quoteAfterColon(Option.getOrUndefined(reason))}`)
        if (!retryableStatuses.has(status)) return done
        return retryAfter(parseRetryAfterMs(answer.retryAfter, yield* Clock.currentTimeMillis))
      }
      const { message, rejectedCount: count } = answer
      const outcome = count === 0 ? "warns" : `has rejected ${plural(count, "data point", "data points")}`
      yield* outage.end(`metrics are exported to ${origin} again`)
      yield* count === 0 && message === ""
        ? rejection.end(`the collector at ${origin} accepts all data again`)
        : rejection.warn(`the collector at ${origin} ${outcome}${quoteAfterColon(message)}`, { oncePer: count === 0 })
      return done
    },
    Effect.scoped,
    Effect.catch(({ _tag, cause }) => {
      const kind = Predicate.hasProperty(cause, "code") ? cause.code : _tag
      const reason = Predicate.isError(cause)
        ? cause.message || String(kind)
        : `no answer within ${config.timeoutMs} ms`
      return Effect.as(warn(kind, reason), retryAfter(0))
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
  const attemptExport = yield* makeAttemptExport(withIdentity(config, cluster))
  const snapshot = Effect.sync(() => Metric.snapshotUnsafe(Context.make(Metric.MetricRegistry, rename(metrics, ""))))
  let since: Snapshot = { atMs: yield* Clock.currentTimeMillis, series: [] }
  const isDelta = config.temporality === "delta"
  /**
   * The periods that wait for an attempt. A collector may have stored an export that seemed to fail, and can drop its
   * repetition only if the timestamps are the same. So a period of deltas is sent again as it is, and never extended. A
   * period is not in this list during an attempt, so that the export at a shutdown does not repeat it.
   */
  const unsent: Array<Period> = []
  const sendUnsent = Effect.gen(function* () {
    const deadlineMs = (yield* Clock.currentTimeMillis) + config.timeoutMs
    for (const backoffMs of [...backoffsMs, undefined]) {
      const period = unsent.pop()
      if (period === undefined) return
      const attempt = yield* attemptExport(period, deadlineMs - (yield* Clock.currentTimeMillis))
      if (attempt._tag === "Done") return
      const { retryAfterMs } = attempt
      unsent.push(period)
      const delayMs = backoffMs === undefined ? Infinity : yield* drawDelayMs(backoffMs, retryAfterMs)
      // `Retry-After` also holds for the next export.
      if ((yield* Clock.currentTimeMillis) + delayMs >= deadlineMs) return yield* Effect.sleep(retryAfterMs)
      yield* Effect.sleep(delayMs)
    }
  })
  const exportNow = Effect.gen(function* () {
    // New cumulative values replace the earlier ones. New deltas wait until the earlier ones are exported.
    if (isDelta) yield* sendUnsent
    else unsent.length = 0
    if (unsent.length > 0) return
    const end: Snapshot = { atMs: yield* Clock.currentTimeMillis, series: yield* snapshot }
    unsent.push({ start: since, end })
    if (isDelta) since = end
    yield* sendUnsent
  })
  const exporting = Effect.forkDetach(Effect.forever(Effect.delay(exportNow, config.intervalMs)))
  yield* Effect.acquireRelease(exporting, (fiber) => Effect.andThen(exportNow, Fiber.interrupt(fiber)))
})
