/**
 * The servers that are measured, each with the requests that write and read a key.
 */
import { readFileSync } from "node:fs"
import * as Effect from "effect/Effect"
import { emptyFolder } from "../../process/Executable.ts"
import { bare, head } from "../../service/http/Sidecar.ts"
import * as Nodes from "../service/Nodes.ts"
import {
  indices,
  freePorts,
  httpGet,
  loopback,
  natsServer,
  poll,
  type Run,
  start,
  within
} from "../service/Processes.ts"
import { etcd as etcdSystem } from "../service/systems/Etcd.ts"

/** A kind of request: its text for a key, and what its response must have. */
export interface Operation {
  readonly request: (key: string) => string
  readonly expected: string
}

export interface Server extends Readonly<Record<"put" | "get", Operation>> {
  readonly ports: ReadonlyArray<number>
  /** All its processes, brokers included. */
  readonly pids: ReadonlyArray<number>
}

const nodeCount = 5

const value = '{"why":"abuse","by":"ops"}'

const withBody = (line: string, body: string): string => head(line, `Content-Length: ${body.length}`) + body

const keysApi = {
  put: { request: (key: string) => withBody(`PUT /v1/keys/${key}`, value), expected: "" },
  get: { request: (key: string) => head(`GET /v1/keys/${key}`), expected: value }
}

const untilAnswer = (port: number, path: string, isGood: (body: string) => boolean) =>
  within(60, `${path} at port ${port}`)(poll(httpGet(`http://${loopback}:${port}${path}`), isGood))

/** Five sidecars with `--data`, on one NATS server. */
export const sidecars = Effect.fnUntraced(function* (dist: string) {
  const { pid, url } = yield* natsServer()
  const data = yield* emptyFolder
  const ports = yield* freePorts(nodeCount)
  const pids = yield* Effect.forEach(ports, (port, index) =>
    Nodes.serve({ data, dist, url, name: Nodes.nodeName(index), flags: ["--http-port", `${port}`] })
  )
  for (const port of ports) {
    yield* untilAnswer(port, "/v1/members", (body) =>
      Nodes.nodeNames(nodeCount).every((name) => body.includes(`"${name}"`))
    )
    yield* untilAnswer(port, "/readyz", (body) => body === "ok\n")
  }
  return { ...keysApi, ports, pids: [pid, ...pids] } satisfies Server
})

const clientPortOf = (pid: number): number =>
  Number(/--listen-client-urls=http:\S+?:(\d+)/.exec(readFileSync(`/proc/${pid}/cmdline`, "utf8"))?.[1])

/** Five members of etcd, through their HTTP gateway. A serializable read is answered by the member alone. */
export const etcd = (dist: string): Run<Server> =>
  Effect.map(etcdSystem.start({ nodeCount, dist }), ({ pids }) => ({
    ports: pids.map(clientPortOf),
    pids,
    put: {
      request: (key) => withBody("POST /v3/kv/put", `{"key":"${btoa(key)}","value":"${btoa(value)}"}`),
      expected: ""
    },
    get: {
      request: (key) => withBody("POST /v3/kv/range", `{"key":"${btoa(key)}","serializable":true}`),
      expected: btoa(value)
    }
  }))

const single = Effect.fnUntraced(function* (argsOf: (port: number) => ReadonlyArray<string>) {
  const [port = 0] = yield* freePorts(1)
  const pid = yield* start(process.execPath, argsOf(port))
  yield* untilAnswer(port, "/readyz", () => true)
  return { ...keysApi, ports: [port], pids: [pid] } satisfies Server
})

/** A standalone node, with watchers of keys that nobody writes. */
export const standalone = Effect.fnUntraced(function* (
  dist: string,
  watchers: number,
  ...flags: ReadonlyArray<string>
) {
  const server = yield* single((port) => [
    `${dist}/maelstrom-gossip.cjs`,
    "serve",
    "--standalone",
    "--http-port",
    `${port}`,
    ...flags
  ])
  // Each has a prefix of its own, and these have ten different lengths.
  const watch = (index: number) =>
    Effect.tap(bare(server.ports[0] ?? 0), ({ read, write }) =>
      Effect.andThen(
        write(head(`GET /v1/watch?prefix=${`other/${index}/`.padEnd(10 + (index % 10), "_")}`)),
        read(/synced/)
      )
    )
  yield* Effect.forEach(indices(watchers), watch)
  return server
})

/** What Node itself costs: `node:http` with a `Map`. */
export const bareNode = single((port) => [
  "-e",
  `const map = new Map()
  require("node:http").createServer((request, response) => {
    let text = ""
    request.on("data", (chunk) => (text += chunk)).on("end", () => {
      if (request.method === "PUT") map.set(request.url, JSON.parse(text))
      response.end(JSON.stringify(map.get(request.url) ?? {}))
    })
  }).listen(${port}, "${loopback}")`
])
