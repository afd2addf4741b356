/**
 * What a collector receives, field by field. The files in `recorded` are the exports of 0.12.0 for the same metrics,
 * which OpenTelemetry's own SDK has encoded. Never edit them.
 */
import { once } from "node:events"
import { readFileSync } from "node:fs"
import { createServer } from "node:http"
import type { AddressInfo } from "node:net"
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Metric from "effect/Metric"
import manifest from "../../../package.json" with { type: "json" }
import * as Exporter from "../../../src/service/metrics/Exporter.ts"
import type { Period } from "../../../src/service/metrics/MetricData.ts"
import { load } from "./OtelVariables.ts"
import { decodeRequest } from "./OtlpSchema.ts"

const sent = Metric.counter("sent_bytes", { description: "Bytes that were sent", incremental: true })
const sentOf = (type: string) => Metric.withAttributes(sent, { node: "größe", type })
const balance = Metric.counter("balance")
const large = Metric.counter("large", { bigint: true, incremental: true })
const share = Metric.gauge("memory_ratio", { description: 'The "share"\nof memory' })
const latency = Metric.histogram("latency_seconds", { boundaries: [0.1, 1, 10] })
const idle = Metric.histogram("idle_milliseconds", { boundaries: [1, Infinity] })

/** Every kind of series: some change in the period, one stays, and some are new. */
const periodOf = Effect.fnUntraced(
  function* (temporality: string) {
    yield* Metric.update(sentOf("gossip"), 300)
    yield* Metric.update(sentOf("read"), 7)
    yield* Metric.update(balance, 5)
    yield* Metric.update(share, 0.25)
    yield* Metric.value(idle)
    for (const seconds of [0.05, 0.5, 20]) yield* Metric.update(latency, seconds)
    const first = yield* Metric.snapshot
    yield* Metric.update(sentOf("gossip"), 12)
    yield* Metric.update(sentOf(""), 1)
    yield* Metric.update(balance, -7.5)
    yield* Metric.update(large, 2n ** 60n)
    yield* Metric.update(share, 0)
    for (const seconds of [0.1, 2, 3]) yield* Metric.update(latency, seconds)
    yield* Metric.update(Metric.withAttributes(latency, { kind: "new" }), 0)
    const period: Period = {
      start: { atMs: 1_799_366_400_001, series: temporality === "delta" ? first : [] },
      end: { atMs: 1_799_366_460_999, series: yield* Metric.snapshot }
    }
    return period
  },
  (effect) => Effect.provideService(effect, Metric.MetricRegistry, new Map())
)

/** Exports a period to a collector on loopback, and returns the body of the request. */
const exported = Effect.fnUntraced(function* (protocol: string, temporality: string, period: Period) {
  const received = Promise.withResolvers<Buffer>()
  const collector = createServer(async (request, response) => {
    received.resolve(Buffer.concat(await request.toArray()))
    response.end()
  })
  yield* Effect.promise(() => once(collector.listen(0, "127.0.0.1"), "listening"))
  yield* Effect.addFinalizer(() => Effect.sync(() => collector.close()))
  const { config } = yield* load({
    OTEL_EXPORTER_OTLP_ENDPOINT: `http://127.0.0.1:${(collector.address() as AddressInfo).port}`,
    OTEL_EXPORTER_OTLP_PROTOCOL: protocol,
    OTEL_EXPORTER_OTLP_METRICS_TEMPORALITY_PREFERENCE: temporality,
    OTEL_RESOURCE_ATTRIBUTES: "service.name=blocklist,zone=a%2Cb,empty=,port=4222"
  })
  const signal = yield* Effect.abortSignal
  yield* Effect.promise(() => Exporter.send(config ?? assert.fail(), period, signal))
  return yield* Effect.promise(() => received.promise)
})

interface Attribute {
  readonly key: string
  readonly value: { readonly stringValue: string }
}

/** Splits a request into the fields that name the software, and the rest. Attributes have no order. */
const split = (protocol: string, body: Buffer) => {
  const { resourceMetrics } = decodeRequest(protocol, body)
  assert.lengthOf(resourceMetrics, 1)
  const [{ resource, scopeMetrics }] = resourceMetrics
  assert.lengthOf(scopeMetrics, 1)
  const [{ metrics, scope }] = scopeMetrics
  const {
    "telemetry.sdk.name": sdkName,
    "telemetry.sdk.version": sdkVersion,
    ...attributes
  } = Object.fromEntries(resource.attributes.map(({ key, value }: Attribute) => [key, value.stringValue]))
  return { scope, sdkName, sdkVersion, rest: { resource: { ...resource, attributes }, metrics } }
}

it.live.each([
  { protocol: "http/protobuf", temporality: "cumulative", file: "cumulative.binpb" },
  { protocol: "http/protobuf", temporality: "delta", file: "delta.binpb" },
  { protocol: "http/json", temporality: "cumulative", file: "cumulative.json" },
  { protocol: "http/json", temporality: "delta", file: "delta.json" }
])(
  "an export in $protocol with $temporality values has the fields that 0.12.0 sent",
  ({ file, protocol, temporality }) =>
    Effect.gen(function* () {
      const body = yield* exported(protocol, temporality, yield* periodOf(temporality))
      const { rest, scope, sdkName, sdkVersion } = split(protocol, body)
      assert.deepStrictEqual(rest, split(protocol, readFileSync(`${import.meta.dirname}/recorded/${file}`)).rest)
      assert.deepStrictEqual(scope, { name: manifest.name, version: manifest.version })
      assert.strictEqual(sdkName, "effect")
      assert.match(sdkVersion, /^\d+\.\d+\.\d+/)
    })
)

it.each(["cumulative", "delta"])("the schema reads the same from both recordings of %s values", (temporality) => {
  const recorded = (extension: string) => readFileSync(`${import.meta.dirname}/recorded/${temporality}.${extension}`)
  const { rest } = split("http/protobuf", recorded("binpb"))
  assert.deepStrictEqual(rest, split("http/json", recorded("json")).rest)
  assert.strictEqual(rest.metrics[0].sum.aggregationTemporality, temporality.toUpperCase())
})
