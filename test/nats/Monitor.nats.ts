/** The metrics that a running node exports, to Prometheus and OpenTelemetry. */
import { createServer } from "node:http"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Queue from "effect/Queue"
import { emptyFolder, live } from "../process/Executable.ts"
import { client, freePort, node, pollSchedule, run, server } from "./Servers.ts"

/** Scrapes the metrics at a port, as Prometheus does. */
const scrape = (port: number) =>
  Effect.promise(async () => {
    const response = await fetch(`http://127.0.0.1:${port}/metrics`)
    assert.match(response.headers.get("content-type") ?? "", /^text\/plain; version=0.0.4/)
    return response.text()
  })

/** The sum of a metric over several scrapes. */
const sum = (texts: ReadonlyArray<string>, name: string): number =>
  texts
    .flatMap((text) => [...text.matchAll(new RegExp(`^${name}(?:\\{.*\\})? (?<value>\\S+)$`, "gm"))])
    .reduce((total, { groups }) => total + Number(groups?.["value"]), 0)

/** The addresses that listen on a port, in the hexadecimal form of `/proc/net/tcp`. */
const listening = Effect.fnUntraced(function* (port: number) {
  const fs = yield* FileSystem.FileSystem
  const tables = yield* Effect.forEach(["/proc/net/tcp", "/proc/net/tcp6"], (path) =>
    Effect.orElseSucceed(fs.readFileString(path), () => "")
  )
  const end = port.toString(16).toUpperCase().padStart(4, "0")
  // 0A is the state LISTEN.
  return [...tables.join("").matchAll(new RegExp(`: (?<address>\\w+):${end} \\w+:0000 0A`, "g"))].map(
    ({ groups }) => groups?.["address"]
  )
})

/** A stub OTLP collector that queues each request that it gets: path, content type, body. */
const collector = Effect.gen(function* () {
  const received = yield* Queue.unbounded<string>()
  const port = yield* freePort
  yield* Effect.acquireRelease(
    Effect.sync(() =>
      createServer((request, response) => {
        let body = ""
        request.setEncoding("utf8").on("data", (part: string) => (body += part))
        request.on("end", () => {
          Queue.offerUnsafe(received, `${request.url} ${request.headers["content-type"]} ${body}`)
          response.end()
        })
      }).listen(port, "127.0.0.1")
    ),
    (created) => Effect.sync(() => created.close())
  )
  return { received, url: `http://127.0.0.1:${port}` }
})

describe.concurrent("the metrics of a node", () => {
  it.live("every metric of the dashboard is exported from the start, labelled with the node's name", () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* server()
        const port = yield* freePort
        const ports = ["--metrics-port", `${port}`, "--http-port", `${yield* freePort}`]
        yield* node(url, "a", "--data", yield* emptyFolder, ...ports)
        const requests = yield* client(url)
        yield* requests.joined("a", "a")
        const names = new Set(
          [...(yield* scrape(port)).matchAll(/^(?<name>\w+)\{.*\bnode="a"/gm)].map(({ groups }) => groups?.["name"])
        )
        const dashboard = yield* FileSystem.FileSystem.use((fs) => fs.readFileString("docs/service/grafana.json"))
        const shown = dashboard.match(/\b(?:gossip|process)_\w+/g) ?? []
        assert.isAbove(shown.length, 10)
        for (const name of shown) assert.isTrue(names.has(name), name)
        const page = yield* FileSystem.FileSystem.use((fs) => fs.readFileString("docs/service/OPERATIONS.md"))
        for (const name of page.match(/\b(?:gossip|process)_\w+_(?:total|seconds|bytes|values|nodes)\b/g) ?? []) {
          assert.isTrue(names.has(name) || names.has(`${name}_bucket`), name)
        }
      })
    )
  )

  it.live("the metrics of two nodes reflect their broadcasts and meetings", () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* server()
        const requests = yield* client(url)
        const ports = [yield* freePort, yield* freePort]
        const names = ["a", "b"]
        yield* Effect.forEach(names, (name, index) =>
          node(url, name, "--profile", "default", "--metrics-port", `${ports[index]}`)
        )
        yield* Effect.forEach(names, (name) => requests.joined(name, ...names))
        yield* requests.add("x", "a")
        yield* requests.add("x", "a")
        yield* requests.has("b", 1)
        const texts = yield* Effect.forEach(ports, scrape)
        assert.strictEqual(sum(texts, "gossip_values"), 2)
        assert.strictEqual(sum(texts, "gossip_nodes"), 4)
        assert.strictEqual(sum(texts, "gossip_broadcasts_total"), 2)
        assert.include(texts[0], 'gossip_received_messages_total{node="a",type="broadcast"} 2\n')
        assert.isAbove(sum(texts, "process_resident_memory_bytes"), 1e7)
        // The host may be the only node with new values, so not every meeting has guests.
        let next = 0
        const meet = Effect.andThen(
          Effect.forEach(names, (name) => requests.add(next++, name)),
          Effect.forEach(ports, scrape)
        )
        const later = yield* Effect.retry(
          Effect.filterOrFail(
            meet,
            (found) => sum(found, "gossip_meeting_lateness_seconds_count") > 0,
            () => "no guest yet"
          ),
          pollSchedule
        )
        assert.isAbove(sum(later, "gossip_meetings_hosted_total"), 0)
      })
    )
  )

  it.live("the metrics port listens on loopback by default, and a port in use is refused", () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* server()
        const port = yield* freePort
        yield* node(url, "a", "--metrics-port", `${port}`)
        yield* (yield* client(url)).joined("a", "a")
        assert.deepStrictEqual(yield* listening(port), ["0100007F"])
        const { exitCode, stderr } = yield* run(url, "serve", "--node", "b", "--metrics-port", `${port}`)
        assert.strictEqual(exitCode, 2)
        assert.match(stderr, /^maelstrom-gossip: --metrics-port \d+: .*in use.*\n$/)
      })
    )
  )

  it.live("an empty --metrics-host is refused rather than treated as all addresses", () =>
    live(
      Effect.gen(function* () {
        const { kill, url } = yield* server()
        yield* kill
        const port = yield* freePort
        const { exitCode, stderr } = yield* run(url, "serve", "--metrics-port", `${port}`, "--metrics-host", "")
        assert.strictEqual(exitCode, 2)
        assert.include(stderr, "--metrics-host")
      })
    )
  )

  it.live("the OTLP collector named by OpenTelemetry's variables gets the same metrics", () =>
    live(
      Effect.gen(function* () {
        const { received, url: OTEL_EXPORTER_OTLP_ENDPOINT } = yield* collector
        const { url } = yield* server()
        const common = { OTEL_EXPORTER_OTLP_ENDPOINT, OTEL_METRIC_EXPORT_INTERVAL: "100" }
        const first = yield* node(url, "a", { ...common, OTEL_EXPORTER_OTLP_PROTOCOL: "http/json" })
        assert.match(
          yield* Queue.take(received),
          /^\/v1\/metrics application\/json .*"maelstrom-gossip".*"gossip_values".*"gossip_broadcasts"/
        )
        yield* first.kill
        yield* Queue.clear(received)
        yield* node(url, "b", common)
        assert.match(yield* Queue.take(received), /^\/v1\/metrics application\/x-protobuf .*gossip_values/s)
      })
    )
  )

  it.live("an unsupported OpenTelemetry variable is named in a warning, and the node runs", () =>
    live(
      Effect.gen(function* () {
        const { received, url: OTEL_EXPORTER_OTLP_ENDPOINT } = yield* collector
        const { url } = yield* server()
        const { log, while: during } = yield* node(url, "a", {
          OTEL_EXPORTER_OTLP_ENDPOINT,
          OTEL_METRIC_EXPORT_INTERVAL: "100",
          OTEL_EXPORTER_OTLP_PROTOCOL: "grpc",
          OTEL_RESOURCE_ATTRIBUTES: "a=%"
        })
        yield* during(Queue.take(received))
        yield* during((yield* client(url)).joined("a", "a"))
        assert.match((yield* Queue.takeAll(log)).join("\n"), /OTEL_EXPORTER_OTLP_PROTOCOL.*http\/json/)
      })
    )
  )
})
