/**
 * Sends metrics to an OpenTelemetry collector, by OTLP over HTTP. Effect's exporter collects and encodes the metrics,
 * and Collector.ts delivers them.
 */
import { randomUUID } from "node:crypto"
import * as ConfigProvider from "effect/ConfigProvider"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Layer from "effect/Layer"
import * as Metric from "effect/Metric"
import * as References from "effect/References"
import * as HttpClient from "effect/http/HttpClient"
import * as HttpClientRequest from "effect/http/HttpClientRequest"
import * as HttpClientResponse from "effect/http/HttpClientResponse"
import * as OtlpMetrics from "effect/observability/OtlpMetrics"
import * as OtlpSerialization from "effect/observability/OtlpSerialization"
import manifest from "../../../package.json" with { type: "json" }
import * as Collector from "./Collector.ts"
import { Renamed, unitOf } from "./Names.ts"
import type { OtelConfig } from "./OtelConfig.ts"

type Exported = OtlpMetrics.MetricsData["resourceMetrics"][number]["scopeMetrics"][number]["metrics"][number]

/**
 * Corrects what Effect exports for a metric. Effect would take the unit from a label, which would be exported too. And
 * it gives a histogram without observations the largest float as its minimum.
 */
const correct = ({ histogram, ...metric }: Exported): Exported => {
  const dataPoints = histogram?.dataPoints.map((point) => {
    const { max: _max, min: _min, ...withoutExtremes } = point
    return point.count === 0 ? withoutExtremes : point
  })
  return { ...metric, unit: unitOf(metric.name), ...(dataPoints && { histogram: { ...histogram, dataPoints } }) }
}

/** Corrects each metric, and the instrumentation scope, which Effect would name after the service. */
const correctAll = ({ resourceMetrics }: OtlpMetrics.MetricsData): OtlpMetrics.MetricsData => ({
  resourceMetrics: resourceMetrics.map((resource) => ({
    ...resource,
    scopeMetrics: resource.scopeMetrics.map(({ metrics }) => ({
      scope: { name: manifest.name, version: manifest.version },
      metrics: metrics.map(correct)
    }))
  }))
})

const serialization = ({ protocol }: OtelConfig) =>
  Layer.effect(
    OtlpSerialization.OtlpSerialization,
    OtlpSerialization.OtlpSerialization.useSync((inner) => ({
      ...inner,
      metrics: (data: OtlpMetrics.MetricsData) => inner.metrics(correctAll(data))
    }))
  ).pipe(Layer.provide(protocol === "http/json" ? OtlpSerialization.layerJson : OtlpSerialization.layerProtobuf))

/**
 * The HTTP client for Effect's exporter. It never fails, because after a failure the exporter would send nothing for
 * 60 s, not even at a shutdown. An export that the collector has refused for good is reported as a success, and so is
 * dropped. After any other failure, the fiber of that one export is interrupted. With delta temporality, the next
 * export then includes its counts.
 */
const makeClient = (config: OtelConfig): HttpClient.HttpClient => {
  const send = Collector.makeSend(config)
  const abandon = ({ isRetryable }: Collector.ExportError) =>
    isRetryable ? Effect.withFiber(Fiber.interrupt) : Effect.void
  return HttpClient.make(
    Effect.fnUntraced(function* (request) {
      const web = yield* Effect.orDie(HttpClientRequest.toWeb(request))
      const body = new Uint8Array(yield* Effect.promise(() => web.arrayBuffer()))
      yield* send({ headers: request.headers, body }).pipe(
        // The exporter's annotations would attribute this node's log lines to another package.
        Effect.provideService(References.CurrentLogAnnotations, {}),
        Effect.catch(abandon)
      )
      return HttpClientResponse.fromWeb(request, new Response())
    })
  )
}

/**
 * Exports the metrics of a node periodically, and a last time when the scope closes. `cluster` is undefined for a
 * standalone node.
 */
export const start = Effect.fnUntraced(function* (
  config: OtelConfig,
  metrics: Metric.MetricRegistry,
  cluster: string | undefined
) {
  const { attributes, compression, headers, intervalMs, temporality } = config
  // Only Collector.ts needs the whole URL. It may have a password, which a web `Request` would refuse.
  const url = new URL(config.url).origin
  // OTLP allows only one writer for a series. No name can ensure that: a cluster and its staging copy may have the same
  // names, on different NATS servers. So each process has a random id, as the semantic conventions recommend.
  const identity = { "service.instance.id": randomUUID(), ...(cluster !== undefined && { "gossip.cluster": cluster }) }
  const resource = {
    serviceName: attributes["service.name"] || manifest.name,
    serviceVersion: attributes["service.version"] || manifest.version,
    attributes: { ...identity, ...attributes }
  }
  yield* OtlpMetrics.layer({ url, resource, headers, compression, temporality, exportInterval: intervalMs }).pipe(
    Layer.provide([serialization(config), Layer.succeed(HttpClient.HttpClient, makeClient(config))]),
    Layer.build,
    Effect.provideService(Metric.MetricRegistry, new Renamed(metrics, "")),
    // Hide the environment: Effect would read the resource's variables again, and crash on an invalid value.
    Effect.provideService(ConfigProvider.ConfigProvider, ConfigProvider.fromEnv({ env: {} }))
  )
})
