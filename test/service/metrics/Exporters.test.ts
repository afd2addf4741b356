/**
 * What a node exports: its probes, and its metrics as OpenTelemetry's variables say.
 */
import { connect } from "node:net"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Availability from "../../../src/node/runtime/cluster/Availability.ts"
import * as Readiness from "../../../src/node/runtime/cluster/Readiness.ts"
import * as Endpoint from "../../../src/service/metrics/Endpoint.ts"
import { freePort } from "../../nats/Servers.ts"
import { load } from "./OtelVariables.ts"

describe("OpenTelemetry's variables", () => {
  it.effect.each<Record<string, string>>([
    { OTEL_SDK_DISABLED: "TRUE" },
    { OTEL_METRICS_EXPORTER: "None", OTEL_EXPORTER_OTLP_PROTOCOL: "grpc" },
    { OTEL_EXPORTER_OTLP_ENDPOINT: "" }
  ])("nothing is exported, and nothing logged, with %o", (env) =>
    Effect.map(load(env), (loaded) => assert.deepStrictEqual(loaded, { config: undefined, warnings: [] }))
  )

  it.effect.each<readonly [string, string]>([
    ["OTEL_SDK_DISABLED", "1"],
    ["OTEL_METRICS_EXPORTER", "otpl"],
    ["OTEL_EXPORTER_OTLP_METRICS_ENDPOINT", "collector:4318"],
    ["OTEL_EXPORTER_OTLP_PROTOCOL", "grpc"],
    ["OTEL_EXPORTER_OTLP_HEADERS", "a=b,secret"],
    ["OTEL_EXPORTER_OTLP_HEADERS", "a=secret%0Ab"],
    ["OTEL_EXPORTER_OTLP_TIMEOUT", "-1"],
    ["OTEL_METRIC_EXPORT_INTERVAL", "5s"],
    ["OTEL_RESOURCE_ATTRIBUTES", "a=b,c=%"]
  ])("an invalid value of %s is ignored with a warning, and an empty value is ignored silently", ([name, value]) =>
    Effect.gen(function* () {
      const [unset, empty, invalid] = yield* Effect.all([load({}), load({ [name]: "" }), load({ [name]: value })])
      assert.deepStrictEqual(empty, unset)
      assert.deepStrictEqual(invalid.config, unset.config)
      assert.include(invalid.warnings.join(), name)
      assert.notInclude(invalid.warnings.join(), "secret")
    })
  )

  it.effect("a variable for metrics overrides that for all signals", () =>
    Effect.gen(function* () {
      const general = { OTEL_EXPORTER_OTLP_HEADERS: "a=1", OTEL_EXPORTER_OTLP_TIMEOUT: "5" }
      assert.deepInclude((yield* load(general)).config, {
        url: "http://collector/base/v1/metrics",
        headers: { a: "1" },
        timeoutMs: 5,
        intervalMs: 60_000
      })
      const { config } = yield* load({
        ...general,
        OTEL_EXPORTER_OTLP_METRICS_ENDPOINT: "https://other/as/is",
        OTEL_EXPORTER_OTLP_METRICS_HEADERS: " b = Basic%20x== ",
        OTEL_EXPORTER_OTLP_METRICS_TIMEOUT: "0"
      })
      assert.deepInclude(config, { url: "https://other/as/is", headers: { b: "Basic x==" }, timeoutMs: 30_000 })
    })
  )
})

describe("the probes of a node", () => {
  it.live("/healthz answers 200 while /readyz gives the reason why the node is not ready", () =>
    Effect.gen(function* () {
      const port = yield* freePort
      let readiness = Readiness.catchingUp("catching up")
      yield* Endpoint.serve({
        host: "127.0.0.1",
        port,
        metrics: new Map(),
        getAvailability: () => ({ ...Availability.current, readiness })
      })
      const probe = (path: string, method = "GET") =>
        Effect.promise(async () => {
          const response = await fetch(`http://127.0.0.1:${port}${path}`, { method })
          return [response.status, await response.text()]
        })
      assert.deepStrictEqual(yield* probe("/healthz"), [200, "ok\n"])
      assert.deepStrictEqual(yield* probe("/readyz?verbose"), [503, "catching up\n"])
      assert.deepStrictEqual(yield* probe("/readyz", "HEAD"), [503, ""])
      assert.deepStrictEqual(yield* probe("/readablez", "OPTIONS"), [200, "ok\n"])
      readiness = Readiness.current
      assert.deepStrictEqual(yield* probe("/readyz"), [200, "ok\n"])
      assert.deepStrictEqual(yield* probe("/readyz", "OPTIONS"), [200, "ok\n"])
      assert.deepStrictEqual(yield* probe("/metrics", "HEAD"), [200, ""])
      assert.strictEqual((yield* probe("/readyz", "POST"))[0], 405)
    })
  )

  it.live("a client that pipelines requests and reads nothing is not answered beyond its buffers", () =>
    Effect.gen(function* () {
      const port = yield* freePort
      const requests = 300
      let answered = 0
      const getReadiness = () => (answered++, Readiness.catchingUp("x".repeat(500_000)))
      yield* Endpoint.serve({
        host: "127.0.0.1",
        port,
        metrics: new Map(),
        getAvailability: () => ({ ...Availability.current, readiness: getReadiness() })
      })
      const socket = connect(port, "127.0.0.1").on("error", () => undefined)
      yield* Effect.addFinalizer(() => Effect.sync(() => socket.destroy()))
      socket.write("GET /readyz HTTP/1.1\r\nHost: localhost\r\n\r\n".repeat(requests))
      yield* Effect.repeat(Effect.sleep("50 millis"), { until: () => answered > 0 })
      assert.strictEqual((yield* Effect.promise(() => fetch(`http://127.0.0.1:${port}/healthz`))).status, 200)
      assert.isBelow(answered, requests / 3)
    })
  )
})
