/** The export of metrics to an OpenTelemetry collector, in real time. */
import { createServer, type IncomingHttpHeaders } from "node:http"
import { gunzipSync } from "node:zlib"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Metric from "effect/Metric"
import * as Queue from "effect/Queue"
import * as Otlp from "../../../src/service/metrics/Otlp.ts"
import { freePort } from "../../nats/Servers.ts"
import { load } from "./OtelVariables.ts"

describe("OpenTelemetry's variables", () => {
  it.live(
    "a collector gets the service's name, attributes, headers and units, after a request that has timed out",
    () =>
      Effect.gen(function* () {
        const port = yield* freePort
        const posts = yield* Queue.unbounded<{ headers: IncomingHttpHeaders; body: Buffer }>()
        // It does not answer the first request.
        let requests = 0
        const collector = createServer(async (request, response) => {
          Queue.offerUnsafe(posts, { headers: request.headers, body: Buffer.concat(await request.toArray()) })
          if (requests++ > 0) response.end()
        }).listen(port, "127.0.0.1")
        yield* Effect.addFinalizer(() => Effect.sync(() => collector.close()))
        const { config } = yield* load({
          OTEL_EXPORTER_OTLP_ENDPOINT: `http://127.0.0.1:${port}`,
          OTEL_EXPORTER_OTLP_PROTOCOL: "HTTP/JSON",
          OTEL_EXPORTER_OTLP_COMPRESSION: "gzip",
          OTEL_EXPORTER_OTLP_HEADERS: "x-team=shop",
          OTEL_EXPORTER_OTLP_TIMEOUT: "1000",
          OTEL_METRIC_EXPORT_INTERVAL: "10",
          OTEL_SERVICE_NAME: "blocklist",
          OTEL_RESOURCE_ATTRIBUTES: "service.name=other,zone=a%2Cb"
        })
        const registry: Metric.MetricRegistry = new Map()
        yield* Effect.forEach(["lag_seconds", "memory_bytes", "values"], (name) =>
          Metric.update(Metric.gauge(name), 1)
        ).pipe(Effect.provideService(Metric.MetricRegistry, registry))
        if (config !== undefined) yield* Otlp.start(config, registry, "shop")
        const { body, headers } = yield* Effect.andThen(Queue.take(posts), Queue.take(posts))
        assert.deepInclude(headers, { "x-team": "shop", "content-encoding": "gzip" })
        const [{ resource, scopeMetrics }] = JSON.parse(gunzipSync(body).toString()).resourceMetrics
        const expected = { "service.name": "blocklist", "gossip.cluster": "shop", zone: "a,b" }
        for (const [key, stringValue] of Object.entries(expected)) {
          assert.deepInclude(resource.attributes, { key, value: { stringValue } })
        }
        assert.deepStrictEqual(
          scopeMetrics[0].metrics.map(({ unit }: { unit: string }) => unit),
          ["s", "By", ""]
        )
      })
  )
})
