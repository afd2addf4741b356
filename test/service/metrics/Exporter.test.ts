/** One export, to a mock collector on loopback that answers with raw bytes. Vitest fails on an uncaught error. */
import { once } from "node:events"
import { globalAgent } from "node:https"
import { type AddressInfo, createServer, type Socket } from "node:net"
import { setTimeout } from "node:timers/promises"
import { assert, expect, it, onTestFinished } from "@effect/vitest"
import * as Effect from "effect/Effect"
import manifest from "../../../package.json" with { type: "json" }
import * as Exporter from "../../../src/service/metrics/Exporter.ts"
import { load } from "./OtelVariables.ts"

type Answer = (socket: Socket) => unknown

const head = (status: number, ...headers: Array<string>) => [`HTTP/1.1 ${status} X`, ...headers, "", ""].join("\r\n")
const empty = (status: number, ...headers: Array<string>) => head(status, "content-length: 0", ...headers)

const write =
  (text: string): Answer =>
  (socket) =>
    socket.write(text)

const resetAfter =
  (text: string): Answer =>
  async (socket) => {
    socket.write(text)
    await setTimeout(20)
    socket.resetAndDestroy()
  }

const endless =
  (text: string): Answer =>
  (socket) => {
    const more = () => void socket.write(Buffer.alloc(64 * 1024, " "), (error) => error ?? setImmediate(more))
    socket.write(text)
    more()
  }

/** Starts a server and an export to it. `finish` ends the export as its caller does, and waits for its connection. */
const start = async (answer: Answer, env: Record<string, string> = {}, isProxy = false) => {
  const requests: Array<string> = []
  const closed = Promise.withResolvers()
  const server = createServer((socket) => {
    socket.on("error", () => {}).on("close", closed.resolve)
    socket.once("data", (bytes) => (requests.push(bytes.toString()), answer(socket)))
  })
  await once(server.listen(0, "127.0.0.1"), "listening")
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`
  const { proxyEnv } = globalAgent.options
  globalAgent.options.proxyEnv = isProxy ? { https_proxy: `http://${address}` } : undefined
  onTestFinished(() => void ((globalAgent.options.proxyEnv = proxyEnv), server.close()))
  const endpoint = `${isProxy ? "https" : "http"}://${address}`
  const { config } = await Effect.runPromise(load({ OTEL_EXPORTER_OTLP_ENDPOINT: endpoint, ...env }))
  const controller = new AbortController()
  const snapshot = { atMs: 0, series: [] }
  const outcome = Exporter.send(config ?? assert.fail(), { start: snapshot, end: snapshot }, controller.signal).then(
    (result) => (result._tag === "Refused" ? `refused ${result.status} ${result.retryAfter}`.trim() : "accepted"),
    () => "failed"
  )
  return { outcome, requests, finish: () => (controller.abort(), closed.promise) }
}

const limit = 4 * 1024 * 1024
const ofSize = (bytes: number) => write(head(200, `content-length: ${bytes}`) + " ".repeat(bytes))

it.each<readonly [string, string, Answer]>([
  ["503 with Retry-After: 0", "refused 503 0", write(empty(503, "retry-after: 0"))],
  ["a redirect", "refused 307", write(empty(307, "location: /elsewhere"))],
  ["100 before 200", "accepted", write(head(100) + empty(200))],
  ["101", "refused 101", write(head(101))],
  ["garbage", "failed", write("\0garbage")],
  ["garbage after its response", "accepted", write(`${empty(200)}garbage`)],
  ["a malformed chunk", "accepted", write(`${head(200, "transfer-encoding: chunked")}zz\r\n`)],
  ["a close", "failed", (socket) => socket.end()],
  ["a reset", "failed", resetAfter("")],
  ["a reset in the head", "failed", resetAfter("HTTP/1.1 200 OK\r\ncon")],
  ["a reset in the body of a success", "accepted", resetAfter(`${head(200, "content-length: 9")}{`)],
  ["a reset in the body of a refusal", "refused 503", resetAfter(`${head(503, "content-length: 9")}{`)],
  ["a reset after its response", "accepted", resetAfter(empty(200))],
  ["a body of 4 MiB", "accepted", ofSize(limit)],
  ["a body beyond 4 MiB", "failed", ofSize(limit + 1)],
  ["an endless head", "failed", endless("HTTP/1.1 200 OK\r\nx: y")],
  ["an endless body of a success", "failed", endless(head(200))],
  ["an endless body of a refusal", "refused 500", endless(head(500))]
])("if a collector answers with %s, the export is %s, after one request", async (_, expected, answer) => {
  const { finish, outcome, requests } = await start(answer)
  assert.strictEqual(await outcome, expected)
  // Gives a reset or a further request the time to arrive.
  await setTimeout(40)
  await finish()
  assert.lengthOf(requests, 1)
})

it.each<readonly [string, Answer]>([
  ["keeps its connection open", write(empty(503))],
  ["resets its connection", resetAfter(empty(503))]
])("an export fails, and leaves no connection, if a proxy refuses the tunnel and %s", async (_, answer) => {
  const { finish, outcome, requests } = await start(answer, {}, true)
  assert.strictEqual(await outcome, "failed")
  await setTimeout(40)
  await finish()
  assert.match(requests.join(), /^CONNECT /)
})

it("an abort closes the connection to a silent collector", async () => {
  const { finish, outcome, requests } = await start(() => {})
  await expect.poll(() => requests, { timeout: 30_000 }).toHaveLength(1)
  await finish()
  assert.strictEqual(await outcome, "failed")
})

it("an abort closes the connection to a silent proxy", async () => {
  const { finish, outcome, requests } = await start(() => {}, {}, true)
  await expect.poll(() => requests, { timeout: 30_000 }).toHaveLength(1)
  await finish()
  assert.strictEqual(await outcome, "failed")
})

it("an abort closes a proxy's tunnel to a collector that never answers the TLS handshake", async () => {
  const handshake = Promise.withResolvers()
  const confirm: Answer = (socket) => socket.once("data", handshake.resolve).write(head(200))
  const { finish, outcome } = await start(confirm, {}, true)
  await handshake.promise
  await finish()
  assert.strictEqual(await outcome, "failed")
})

it.each([
  ["", ""],
  ["User-Agent=shop/1,Content-Type=text/plain", "shop/1 "]
])("with the headers %j, the user agent ends with this package, and the content type stays", async (headers, own) => {
  const { finish, outcome, requests } = await start(write(empty(200)), { OTEL_EXPORTER_OTLP_HEADERS: headers })
  await outcome.then(finish)
  assert.includeMembers(requests.join().toLowerCase().split("\r\n"), [
    `user-agent: ${own}${manifest.name}/${manifest.version}`,
    "content-type: application/x-protobuf"
  ])
})
