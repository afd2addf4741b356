/**
 * `npm run bench -- http`: requests a second at a standalone node over keep-alive connections, beside a bare `node:http` server with a `Map`.
 * Each figure is the median of five interleaved rounds.
 */
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import * as Effect from "effect/Effect"
import * as Queue from "effect/Queue"
import * as ChildProcess from "effect/process/ChildProcess"
import { bare, head, serve } from "../../service/http/Sidecar.ts"
import { emptyFolder, linesOf, live } from "../../process/Executable.ts"
import { formatNumber, median, printTable } from "../Results.ts"

const [connections, rounds, roundMs, keys] = [16, 5, 1000, 1000]

const body = '{"why":"abuse","by":"ops"}'

const requests = {
  PUT: (key: number) => head(`PUT /v1/keys/block/${key}`, `Content-Length: ${body.length}`) + body,
  GET: (key: number) => head(`GET /v1/keys/block/${key}`)
}

const baseline = Effect.gen(function* () {
  const script = `const map = new Map()
    const server = require("node:http").createServer((request, response) => {
      let text = ""
      request.on("data", (chunk) => (text += chunk)).on("end", () => {
        if (request.method === "PUT") map.set(request.url, JSON.parse(text))
        response.end(JSON.stringify(map.get(request.url) ?? {}))
      })
    }).listen(0, "127.0.0.1", () => console.log(String(server.address().port)))`
  const child = yield* ChildProcess.make(process.execPath, ["-e", script])
  return Number(yield* Queue.take(yield* linesOf(child.stdout)))
})

const sidecar = Effect.fnUntraced(function* (watchers: number, ...args: ReadonlyArray<string>) {
  const { port, put, watch } = yield* serve(["--standalone", ...args], { folder: "dist" })
  for (let key = 0; key < keys; key++) yield* put(`block/${key}`, body)
  yield* Effect.replicateEffect(watch("other/"), watchers)
  return port
})

/** Each connection has one request in flight. Both servers send a response in one piece. */
const measure = Effect.fnUntraced(function* (port: number, request: (key: number) => string) {
  let answered = 0
  const opened = yield* Effect.replicateEffect(bare(port), connections)
  const beginMs = performance.now()
  for (const { socket } of opened) {
    socket.write(request(0))
    socket.on("data", (response: Buffer) => {
      if (response.toString("latin1", 9, 12) !== "200") throw new Error(response.toString())
      socket.write(request(++answered % keys))
    })
  }
  yield* Effect.sleep(roundMs)
  return (1000 * answered) / (performance.now() - beginMs)
}, Effect.scoped)

const main = Effect.gen(function* () {
  const [barePort, plain] = [yield* baseline, yield* sidecar(0)]
  const cases = [
    ["GET", plain, requests.GET],
    ["PUT", plain, requests.PUT],
    ["PUT with --data", yield* sidecar(0, "--data", yield* emptyFolder), requests.PUT],
    ["PUT with 256 watchers of other keys", yield* sidecar(256), requests.PUT]
  ] as const
  const rows = cases.map(
    Effect.fnUntraced(function* ([name, port, request]) {
      const pair = Effect.all([measure(port, request), measure(barePort, request)])
      const [, ...pairs] = yield* Effect.replicateEffect(pair, 1 + rounds)
      const ratio = median(pairs.map(([own, other]) => own / other))
      return [name, formatNumber(median(pairs.map(([own]) => own))), ratio.toFixed(2)]
    })
  )
  yield* printTable(["request", "per second", "times the bare server"], rows)
})

NodeRuntime.runMain(live(main))
