/** The export of metrics through a proxy. */
import { once } from "node:events"
import { createServer } from "node:http"
import type { AddressInfo } from "node:net"
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Queue from "effect/Queue"
import * as Stream from "effect/Stream"
import { freePort } from "../../nats/Servers.ts"
import { live, spawn } from "../../process/Executable.ts"

it.live("with NODE_USE_ENV_PROXY, an export goes through the proxy", () =>
  live(
    Effect.gen(function* () {
      const targets = yield* Queue.unbounded<string | undefined>()
      // The server is both the proxy and the collector. Only a request to a proxy has a whole URL as its target.
      const server = createServer((request, response) => {
        Queue.offerUnsafe(targets, request.url)
        response.end()
      })
      yield* Effect.promise(() => once(server.listen(0, "127.0.0.1"), "listening"))
      yield* Effect.addFinalizer(() => Effect.sync(() => server.close()))
      const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
      const proxy = { NODE_USE_ENV_PROXY: "1", http_proxy: url, no_proxy: "", NO_PROXY: "" }
      yield* spawn(Stream.never, {
        args: ["serve", "--standalone", "--http-port", `${yield* freePort}`],
        env: { ...proxy, OTEL_EXPORTER_OTLP_ENDPOINT: url, OTEL_METRIC_EXPORT_INTERVAL: "100" }
      })
      assert.strictEqual(yield* Queue.take(targets), `${url}/v1/metrics`)
    })
  )
)
