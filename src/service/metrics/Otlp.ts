/**
 * Exports a node's metrics to an OpenTelemetry collector at an interval, and logs what goes wrong.
 *
 * The SDK's periodic reader is not used. It refuses an interval below the timeout, and at a shutdown it waits for an
 * export that hangs, so that the last export is never sent.
 */
import { randomUUID } from "node:crypto"
import * as Clock from "effect/Clock"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Metric from "effect/Metric"
import * as Predicate from "effect/Predicate"
import manifest from "../../../package.json" with { type: "json" }
import * as ConditionLog from "../../node/runtime/diagnostics/ConditionLog.ts"
import { quoteAfterColon } from "../../node/text/Untrusted.ts"
import { plural } from "../../node/text/Words.ts"
import type { Snapshot } from "./MetricData.ts"
import { Renamed } from "./Names.ts"
import type { OtelConfig } from "./OtelConfig.ts"

/** The log of a condition. It warns once for each kind of reason, even if reasons alternate or their texts vary. */
const makeLog = (endText: string) => {
  const [log, kinds] = [ConditionLog.make(), new Set<unknown>()]
  return {
    warn: (kind: unknown, text: string) => (kinds.has(kind) ? Effect.void : (kinds.add(kind), log.warn(text))),
    end: () => (kinds.clear(), log.end(endText))
  }
}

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

/** Makes the function that sends one export, and logs its outcome. That returns whether its data may be sent again. */
const makeSend = Effect.fnUntraced(function* (config: OtelConfig) {
  const { send } = yield* Effect.promise(() => import("./Exporter.ts"))
  const { origin } = new URL(config.url)
  const outage = makeLog(`metrics are exported to ${origin} again`)
  const rejection = makeLog(`the collector at ${origin} accepts all data again`)
  const warn = (kind: unknown, reason: string) =>
    outage.warn(kind, `metrics cannot be exported to ${origin} (${reason})`)
  return Effect.fnUntraced(
    function* (start: Snapshot, end: Snapshot) {
      const sending = Effect.tryPromise((signal) => send(config, { start, end }, signal))
      // The exporter's own timeout does not cover a connect that hangs, or a response that trickles in.
      const answer = yield* Effect.timeout(sending, config.timeoutMs)
      if (answer._tag === "Refused")
        return yield* Effect.as(warn(answer.status, `HTTP status ${answer.status}`), answer.isRetryable)
      const { message, rejectedCount: count } = answer
      const verdict = count === 0 ? "warns" : `has rejected ${plural(count, "data point", "data points")}`
      yield* outage.end()
      if (count === 0 && message === "") yield* rejection.end()
      else yield* rejection.warn(count === 0, `the collector at ${origin} ${verdict}${quoteAfterColon(message)}`)
      return false
    },
    Effect.catch(({ _tag, cause }) => {
      const kind = Predicate.hasProperty(cause, "code") ? cause.code : _tag
      const reason = Predicate.isError(cause)
        ? cause.message || String(kind)
        : `no answer within ${config.timeoutMs} ms`
      return Effect.as(warn(kind, reason), true)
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
  const exportNow = Effect.gen(function* () {
    const now: Snapshot = { atMs: yield* Clock.currentTimeMillis, series: yield* snapshot }
    const before = since
    // Deltas count as exported while they are on their way, so that the export at a shutdown does not repeat them.
    if (config.temporality === "delta") since = now
    const isRetryable = yield* send(before, now)
    if (isRetryable && since === now) since = before
  })
  const exporting = Effect.forkDetach(Effect.forever(Effect.delay(exportNow, config.intervalMs)))
  yield* Effect.acquireRelease(exporting, (fiber) => Effect.andThen(exportNow, Fiber.interrupt(fiber)))
})
