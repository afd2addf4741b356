/**
 * `npm run bench -- import`: `import` and `remove --prefix` of many keys at one node with `--data`, and the renewal of
 * a blocklist at three. Each goes over HTTP and over NATS. And what requests to a service with the blocklist recipe
 * take during a renewal. Linux only.
 */
import { Agent, createServer, get } from "node:http"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import * as ChildProcess from "effect/process/ChildProcess"
import { guard } from "../../../docs/examples/map/blocklist.ts"
import { join, type NodeMap } from "../../../src/promises.ts"
import { cluster } from "../../nats/Servers.ts"
import { emptyFolder, text } from "../../process/Executable.ts"
import { median, quantile } from "../Results.ts"
import * as Benchmark from "./Benchmark.ts"
import * as Holds from "./Holds.ts"
import * as Nodes from "./Nodes.ts"
import {
  attempt,
  freePorts,
  httpGet,
  indices,
  loopback,
  natsServer,
  poll,
  type Run,
  RunFailed,
  within
} from "./Processes.ts"
import * as Usage from "./Usage.ts"

interface Options {
  readonly dist: string
  readonly keys: number
}

const prefix = "block/list/"

const listingOf = (keys: number): string =>
  indices(keys)
    .map((index) => `${JSON.stringify({ key: `${prefix}${index}`, value: { why: "abuse", by: "ops", index } })}\n`)
    .join("")

/** Distinct IPv4 addresses in no order, as in a list that is sorted by a score. An odd factor permutes the integers of 32 bits. */
const addressesOf = (count: number): ReadonlyArray<string> =>
  indices(count).map((index) =>
    [24, 16, 8, 0].map((shift) => (Math.imul(index + 1, 0x9e3779b1) >>> shift) & 255).join(".")
  )

const fileWith = Effect.fnUntraced(function* (contents: string) {
  const file = `${yield* emptyFolder}/input`
  yield* FileSystem.FileSystem.use((fs) => fs.writeFileString(file, contents))
  return file
})

type Way = "http" | "nats"

/** Starts nodes with `--data`. `flags` make a command ask the first. */
const startCluster = Effect.fnUntraced(function* (dist: string, nodeCount: number, way: Way) {
  const { url } = yield* natsServer()
  const data = yield* emptyFolder
  const ports = yield* freePorts(nodeCount)
  const pids = yield* Effect.forEach(ports, (port, index) =>
    Nodes.serve({ dist, url, name: Nodes.nodeName(index), data, flags: ["--http-port", `${port}`] })
  )
  const urls = ports.map((port) => `http://${loopback}:${port}`)
  const isReady = (httpUrl: string) => poll(httpGet(`${httpUrl}/readyz`), (body) => body === "ok\n")
  yield* (yield* Nodes.client(url))
    .untilReady(Nodes.nodeNames(nodeCount))
    .pipe(Effect.andThen(Effect.forEach(urls, isReady)), within(60, "the nodes to start"))
  const flags = way === "http" ? ["--url", urls[0] ?? ""] : ["--nats", url, "--cluster", cluster, "--node", "n0"]
  return { flags, natsUrl: url, pids, urls }
})

/** Runs a command, which must say that it has dealt with all keys. */
const execute = Effect.fnUntraced(function* ({ dist, keys }: Options, args: ReadonlyArray<string>) {
  const child = yield* ChildProcess.make(process.execPath, [`${dist}/maelstrom-gossip.cjs`, ...args], {
    stderr: "inherit"
  })
  const stdout = yield* text(child.stdout)
  const exitCode = Number(yield* child.exitCode)
  if (exitCode !== 0 || !stdout.includes(` ${keys} `)) {
    return yield* new RunFailed({ message: `${args[0]} has exited with ${exitCode}: ${stdout}` })
  }
})

/** In seconds. The processor time of the nodes includes what they do afterwards, such as a compaction. */
const time = Effect.fnUntraced(function* (pids: ReadonlyArray<number>, work: Run<unknown>) {
  const beganMs = performance.now()
  const clientMs = Usage.childrenCpuMs()
  const nodesMs = Usage.cpuMs(pids)
  yield* work
  const wall = (performance.now() - beganMs) / 1000
  yield* Usage.untilIdle(pids, 300)
  return { wall, client: (Usage.childrenCpuMs() - clientMs) / 1000, nodes: (Usage.cpuMs(pids) - nodesMs) / 1000 }
})

const rowsOf = (name: string): ReadonlyArray<Benchmark.Row> => [
  { id: `${name}Wall`, label: `${name}: seconds` },
  { id: `${name}Client`, label: "processor seconds of the command" },
  { id: `${name}Nodes`, label: "processor seconds of the nodes" }
]

const sampleOf = (name: string, times: Effect.Success<ReturnType<typeof time>>): Benchmark.Sample => ({
  [`${name}Wall`]: times.wall,
  [`${name}Client`]: times.client,
  [`${name}Nodes`]: times.nodes
})

const importAndRemove = (way: Way): Benchmark.Scenario<Options> => ({
  name: way,
  rows: () => ["import", "remove"].flatMap(rowsOf),
  run: Effect.fnUntraced(function* (options) {
    const file = yield* fileWith(listingOf(options.keys))
    const { flags, pids } = yield* startCluster(options.dist, 1, way)
    const imported = yield* time(pids, execute(options, ["import", ...flags, file]))
    const removed = yield* time(pids, execute(options, ["remove", ...flags, "--prefix", prefix]))
    return { ...sampleOf("import", imported), ...sampleOf("remove", removed) }
  })
})

/** Waits until all nodes show the same version of a key. */
const untilSpread = (urls: ReadonlyArray<string>, key: string) => {
  const versionAt = (url: string) =>
    Effect.map(httpGet(`${url}/v1/entries/${key}`), (body) => /"version":"(.*?)"/.exec(body)?.[1])
  return poll(Effect.forEach(urls, versionAt), (versions) =>
    versions.every((version) => version !== undefined && version === versions[0])
  ).pipe(within(120, "the last write to spread"))
}

const listFlags = ["--prefix", prefix, "--value", "true", "--ttl", "49h"]

const renewal = (way: Way): Benchmark.Scenario<Options> => ({
  name: `renewal-${way}`,
  rows: () => [
    ...["load", "renewal"].flatMap(rowsOf),
    { id: "wallRatio", label: "renewal ÷ load: seconds" },
    { id: "nodesRatio", label: "processor seconds of the nodes" }
  ],
  run: Effect.fnUntraced(function* (options) {
    const addresses = addressesOf(options.keys)
    const file = yield* fileWith(addresses.join("\n"))
    const { flags, pids, urls } = yield* startCluster(options.dist, 3, way)
    const importList = Effect.andThen(
      execute(options, ["import", ...flags, ...listFlags, file]),
      untilSpread(urls, `${prefix}${addresses.at(-1)}`)
    )
    const loaded = yield* time(pids, importList)
    const renewed = yield* time(pids, importList)
    return {
      ...sampleOf("load", loaded),
      ...sampleOf("renewal", renewed),
      wallRatio: renewed.wall / loaded.wall,
      nodesRatio: renewed.nodes / loaded.nodes
    }
  })
})

const requestGapMs = 10

/**
 * Sends requests at a fixed rate during some work. Each is timed from when it was due, so those that a held event loop
 * has kept from being sent count too.
 */
const timeRequests = Effect.fnUntraced(function* (request: () => Promise<unknown>, work: Run<unknown>) {
  const requests: Array<Promise<number>> = []
  const beganMs = performance.now()
  const sendDue = (nowMs: number): void => {
    while (beganMs + requests.length * requestGapMs <= nowMs) {
      const dueMs = beganMs + requests.length * requestGapMs
      requests.push(request().then(() => performance.now() - dueMs))
    }
  }
  const holds = yield* Holds.measure(work, sendDue)
  const latenciesMs = yield* attempt("request", () => Promise.all(requests))
  return { p50: median(latenciesMs), p99: quantile(latenciesMs, 0.99), ...holds }
})

/** Starts a server behind the recipe's guard. Returns a function that asks it as a client with some address. */
const serveGuarded = Effect.fnUntraced(function* (map: NodeMap) {
  const [port] = yield* freePorts(1)
  const agent = new Agent({ keepAlive: true })
  const listener = guard(map, (_, response) => response.end(), { addressOf: ({ headers }) => headers.from })
  yield* Effect.acquireRelease(
    Effect.sync(() => createServer({ keepAliveTimeout: 0 }, listener).listen(port, loopback)),
    (server) => Effect.sync(() => server.close())
  )
  return (from: string): Promise<number | undefined> =>
    new Promise((resolve, reject) => {
      const options = { agent, headers: { from }, host: loopback, port }
      get(options, (response) => resolve(response.resume().statusCode)).on("error", reject)
    })
})

/** This process is the service, and its clients. The renewal is sent to its peer `n0`, or to its own node. */
const recipe = (writer: "n0" | "service"): Benchmark.Scenario<Options> => ({
  name: writer === "n0" ? "recipe" : "recipe-writer",
  rows: () => [
    { id: "beforeP50", label: "ms a request before a renewal of networks, p50" },
    { id: "beforeP99", label: "p99" },
    { id: "p50", label: "ms a request during it, p50" },
    { id: "p99", label: "p99" },
    ...Holds.rows
  ],
  run: Effect.fnUntraced(function* (options) {
    const networks = indices(options.keys).map(
      (index) => `2001:db8:${(index >> 12).toString(16)}:${(index & 0xfff).toString(16)}::/64`
    )
    const file = yield* fileWith(networks.join("\n"))
    const { natsUrl, pids } = yield* startCluster(options.dist, 1, "nats")
    const data = yield* emptyFolder
    const importAt = (node: string) =>
      execute(options, ["import", "--nats", natsUrl, "--cluster", cluster, "--node", node, ...listFlags, file])
    yield* importAt("n0")
    const { map } = yield* Effect.acquireRelease(
      attempt("join", () => join({ servers: natsUrl, cluster, data, node: "service" })),
      ({ close }) => Effect.promise(close)
    )
    const statusFor = yield* serveGuarded(map)
    const askAsLast = attempt("request", () => statusFor(networks.at(-1)?.replace("/64", "1") ?? ""))
    yield* poll(askAsLast, (status) => status === 403).pipe(within(120, "the recipe to block the last network"))
    yield* Usage.untilIdle([...pids, process.pid], 300)
    const lastVersion = attempt("entries", async () => (await map.entries(`${prefix}${networks.at(-1)}`))[0]?.version)
    const oldVersion = yield* lastVersion
    const untilRenewed = poll(lastVersion, (version) => version !== oldVersion).pipe(within(120, "the renewal"))
    const request = () => statusFor("2001:db9::1")
    const before = yield* timeRequests(request, Effect.sleep("1 second"))
    const during = yield* timeRequests(request, Effect.andThen(importAt(writer), untilRenewed))
    return { beforeP50: before.p50, beforeP99: before.p99, ...during }
  })
})

const ways = ["http", "nats"] as const

const method =
  "Each run has fresh nodes. The times include the start of the command, and its check of the whole file. " +
  "A load or renewal ends when all three nodes have its last write, and a ratio is taken within each run."

const command = Command.make(
  "npm run bench -- import",
  {
    dist: Benchmark.flags.dist,
    runs: Benchmark.flags.runs,
    keys: Benchmark.positive(Flag.Int("keys"), 100_000, "How many keys the file has"),
    scenarios: Benchmark.selection("only", [
      ...ways.map(importAndRemove),
      ...ways.map(renewal),
      recipe("n0"),
      recipe("service")
    ])
  },
  Effect.fnUntraced(function* ({ dist, keys, runs, scenarios }) {
    const table = yield* Benchmark.measureScenarios(scenarios, { dist: yield* Nodes.install(dist), keys }, runs)
    yield* Console.log(`${table}\n\n- ${Benchmark.describeSetup(runs)}\n- ${method}`)
  })
)

Benchmark.runMain(Command.run(command, { version: "" }))
