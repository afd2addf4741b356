/** The export of metrics to an OpenTelemetry collector, in real time. */
import { once } from "node:events"
import { readFileSync, renameSync } from "node:fs"
import { createServer, type IncomingHttpHeaders, type Server } from "node:http"
import * as https from "node:https"
import type { AddressInfo } from "node:net"
import { gunzipSync } from "node:zlib"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Metric from "effect/Metric"
import * as Queue from "effect/Queue"
import * as Exporter from "../../../src/service/metrics/Exporter.ts"
import * as Otlp from "../../../src/service/metrics/Otlp.ts"
import { assertEachMentions } from "../../Mentions.ts"
import { freePort } from "../../nats/Servers.ts"
import { certificates } from "../../nats/Tls.ts"
import { layerLogFrom } from "../../node/runtime/Levels.ts"
import { live } from "../../process/Executable.ts"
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
        const expected = {
          "service.name": "blocklist",
          "gossip.cluster": "shop",
          zone: "a,b",
          "telemetry.sdk.language": "nodejs"
        }
        for (const [key, stringValue] of Object.entries(expected)) {
          assert.deepInclude(resource.attributes, { key, value: { stringValue } })
        }
        // Protobuf's JSON may leave out a field that has its default value.
        assert.deepStrictEqual(
          scopeMetrics[0].metrics.map(({ unit = "" }: { unit?: string }) => unit),
          ["s", "By", ""]
        )
      })
  )
})

/** Exports to this server every 10 ms, which is far below the timeout. Returns the log. */
const exportTo = Effect.fnUntraced(function* (collector: Server, scheme: string, env: Record<string, string>) {
  yield* Effect.promise(() => once(collector.listen(0, "127.0.0.1"), "listening"))
  yield* Effect.addFinalizer(() => Effect.sync(() => collector.close()))
  const { config } = yield* load({
    OTEL_EXPORTER_OTLP_ENDPOINT: `${scheme}://127.0.0.1:${(collector.address() as AddressInfo).port}`,
    OTEL_METRIC_EXPORT_INTERVAL: "10",
    ...env
  })
  const log: Array<string> = []
  yield* Effect.provide(Otlp.start(config ?? assert.fail(), new Map(), "shop"), layerLogFrom("Warn", log))
  return log
})

const until = (holds: () => boolean) => Effect.repeat(Effect.sleep("10 millis"), { until: holds })

describe.concurrent("the exporter", () => {
  it.live("a retry waits for Retry-After", () =>
    Effect.gen(function* () {
      const timesMs: Array<number> = []
      const collector = createServer((_, response) =>
        response.writeHead(timesMs.push(performance.now()) === 1 ? 503 : 200, { "retry-after": "2" }).end()
      )
      yield* Effect.andThen(
        exportTo(collector, "http", {}),
        until(() => timesMs.length >= 2)
      )
      assert.isAtLeast((timesMs[1] ?? 0) - (timesMs[0] ?? 0), 1900)
    })
  )

  it.live("the timeout ends an export whose response trickles in, and closes its connection", () =>
    Effect.gen(function* () {
      let requests = 0
      let isClosed = false
      const collector = createServer((_, response) => {
        if (requests++ > 0) return void response.end()
        const timer = setInterval(() => response.write(" "), 50)
        response.on("close", () => {
          clearInterval(timer)
          isClosed = true
        })
      })
      const log = yield* exportTo(collector, "http", { OTEL_EXPORTER_OTLP_TIMEOUT: "1000" })
      yield* until(() => isClosed && log.length >= 2)
      assertEachMentions(log.slice(0, 2), ["no answer", "1000 ms"], ["again"])
    })
  )

  it.live.each([500, 400])(
    "the connection of an export that gets %i is closed, although its response never ends",
    (status) =>
      Effect.gen(function* () {
        let requests = 0
        let isClosed = false
        const collector = createServer((_, response) => {
          if (requests++ > 0) return void response.end()
          response
            .on("close", () => (isClosed = true))
            .writeHead(status)
            .write(" ")
        })
        const log = yield* exportTo(collector, "http", {})
        yield* until(() => isClosed && log.length >= 2)
        assertEachMentions(log, [`${status}`], ["again"])
      })
  )

  // A timeout or a shutdown can come while the export still reads its certificates. Vitest fails on an uncaught error.
  it.live.each(["http", "https"])("an export over %s that is aborted before it connects sends nothing", (scheme) =>
    Effect.gen(function* () {
      const { config } = yield* load({ OTEL_EXPORTER_OTLP_ENDPOINT: `${scheme}://127.0.0.1:${yield* freePort}` })
      const snapshot = { atMs: 0, series: [] }
      const signal = yield* Effect.scoped(Effect.abortSignal)
      const sending = Exporter.send(config ?? assert.fail(), { start: snapshot, end: snapshot }, signal)
      assert.strictEqual(yield* Effect.promise(() => sending.catch((error) => error)), signal.reason)
    })
  )

  it.live("certificates are read again, so that they can be rotated without a restart", () =>
    live(
      Effect.gen(function* () {
        const path = yield* certificates
        const [ca, cert, key] = ["ca.pem", "server.pem", "server.key"].map((name) => readFileSync(path(name)))
        const collector = https.createServer({ ca, cert, key, requestCert: true }, (_, response) => response.end())
        const log = yield* exportTo(collector, "https", {
          OTEL_EXPORTER_OTLP_CERTIFICATE: path("other.pem"),
          OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE: path("client.pem"),
          OTEL_EXPORTER_OTLP_CLIENT_KEY: path("client.key")
        })
        yield* until(() => log.length > 0)
        renameSync(path("ca.pem"), path("other.pem"))
        yield* until(() => log.length > 1)
        assertEachMentions(log, ["cannot be exported", "certificate"], ["again"])
      })
    )
  )
})
