/**
 * `npm run bench -- limits`: a real node whose set and map are full, under loads at the edge of every limit. By default
 * the node has the heap and the memory limit of the manifest in docs/service/OPERATIONS.md. A run fails if the node
 * exits, or does not take a write afterwards. Linux only.
 */
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import { limits } from "../../../src/service/http/Limits.ts"
import { cluster } from "../../nats/Servers.ts"
import { emptyFolder } from "../../process/Executable.ts"
import * as Benchmark from "../service/Benchmark.ts"
import * as Nodes from "../service/Nodes.ts"
import {
  attempt,
  freePorts,
  httpGet,
  loopback,
  natsServer,
  poll,
  type Run,
  start,
  within
} from "../service/Processes.ts"
import * as Usage from "../service/Usage.ts"
import * as Loads from "./Loads.ts"

interface Options {
  readonly dist: string
  readonly heapMb: number
  readonly maxMemoryMb: number
  readonly seconds: number
}

const statusOf = (port: number, method: string, path: string, body: Buffer | string) =>
  attempt(path, async () => {
    const response = await fetch(`http://${loopback}:${port}${path}`, { method, body: String(body) })
    return (await response.text()).includes('"status":507') ? 507 : response.status
  })

/** Writes until there is no room in the map, and none in the set. */
const fill = Effect.fnUntraced(function* (port: number) {
  for (const { key, value } of Loads.largeKeys) yield* statusOf(port, "PUT", `/v1/keys/${key}`, value)
  for (let batch = 0; (yield* statusOf(port, "POST", "/v1/keys", Loads.batchOf(batch))) === 200;) batch++
  for (let count = 0; (yield* statusOf(port, "POST", "/v1/values", `[${count},${Loads.values.text}]`)) === 204;) count++
})

const readStatus = (port: number) =>
  Effect.map(httpGet(`http://${loopback}:${port}/v1/health`), (text): Record<string, unknown> => JSON.parse(text))

/** Starts the node. Its data comes from a peer, of whose writes it takes half as much again as of its own clients'. */
const startFull = Effect.fnUntraced(function* (
  { dist, heapMb, maxMemoryMb }: Options,
  onLiveHeap: (mb: number) => void
) {
  const { url } = yield* natsServer()
  const data = yield* emptyFolder
  const [port = 0, peerPort = 0] = yield* freePorts(2)
  const serve = [`${dist}/maelstrom-gossip.cjs`, "serve", "--nats", url, "--cluster", cluster]
  const peerLimitMb = Math.floor(1.5 * maxMemoryMb) - 1
  const peerFlags = ["--node", "peer", "--in-memory", "--http-port", `${peerPort}`, "--max-memory-mb", `${peerLimitMb}`]
  yield* start(process.execPath, [...serve, ...peerFlags], { killSignal: "SIGKILL" })
  yield* poll(readStatus(peerPort), ({ ready }) => ready === true)
  yield* fill(peerPort)
  const { keys, values } = yield* readStatus(peerPort)
  const flags = ["--node", "full", "--http-port", `${port}`, "--data", data, "--max-memory-mb", `${maxMemoryMb}`]
  const pid = yield* start(process.execPath, [`--max-old-space-size=${heapMb}`, "--trace-gc", ...serve, ...flags], {
    killSignal: "SIGKILL",
    onLine: (line) => onLiveHeap(Number(/Mark-\w+.* -> ([\d.]+) /.exec(line)?.[1] ?? 0))
  })
  yield* poll(readStatus(port), (status) => status["keys"] === keys && status["values"] === values)
  return { pid, port, natsUrl: url, name: "full" }
})

const scenario = (
  name: string,
  loads: (target: Loads.Target) => ReadonlyArray<Run<unknown>>
): Benchmark.Scenario<Options> => ({
  name,
  rows: () => [
    { id: "heap", label: "most heap after a full collection, MB" },
    { id: "resident", label: "most resident memory, MB" },
    { id: "backlog", label: "processor seconds until it takes a write afterwards" }
  ],
  run: Effect.fnUntraced(function* (options) {
    let heap = 0
    const node = yield* startFull(options, (mb) => (heap = Math.max(heap, mb))).pipe(within(300, "the node to fill"))
    const memory = Usage.trackMemory(node.pid)
    yield* Effect.scoped(Effect.andThen(Effect.all(loads(node)), Effect.sleep(options.seconds * 1000)))
    const write = statusOf(node.port, "PUT", "/v1/keys/large/9", Loads.values.text)
    const cpuMs = Usage.cpuMs([node.pid])
    yield* poll(write, (status) => status === 200).pipe(within(300, "the node to take a write"))
    return { heap, resident: memory.peakMiB(), backlog: (Usage.cpuMs([node.pid]) - cpuMs) / 1000 }
  })
})

/** The connections that one kind of client gets, beside a few that write. */
const most = limits.connections - 8

const withWriters = (name: string, load: (target: Loads.Target) => Run<unknown>) =>
  scenario(name, (target) => [Loads.uploads(4, target), Loads.batches(1, target), load(target)])

const scenarios = [
  scenario("idle", () => []),
  withWriters("watchers", (target) => Loads.watchers(limits.watchers, target)),
  withWriters("announcements", (target) => Loads.announcements(limits.announcements, target)),
  withWriters("readers", (target) => Loads.readers(most, target)),
  withWriters("pipelines", (target) => Loads.pipelines(most, target)),
  withWriters("uploads", (target) => Loads.uploads(most, target)),
  withWriters("stalled", (target) => Loads.stalledUploads(most, target)),
  withWriters("batches", (target) => Loads.batches(most, target)),
  withWriters("nats", Loads.natsClients),
  scenario("together", (target) => [
    Loads.watchers(limits.watchers, target),
    Loads.announcements(limits.announcements, target),
    Loads.readers(128, target),
    Loads.pipelines(128, target),
    Loads.uploads(128, target),
    Loads.stalledUploads(64, target),
    Loads.batches(64, target),
    Loads.natsClients(target)
  ])
]

const command = Command.make(
  "npm run bench -- limits",
  {
    dist: Benchmark.flags.dist,
    runs: Benchmark.positive(Flag.Int("runs"), 1, "Runs of each load"),
    seconds: Benchmark.positive(Flag.Finite("seconds"), 30, "How long the load of a run lasts"),
    heapMb: Benchmark.positive(Flag.Int("heap-mb"), 320, "The node's --max-old-space-size"),
    maxMemoryMb: Benchmark.positive(Flag.Int("max-memory-mb"), 56, "The node's --max-memory-mb; at least 40"),
    only: Benchmark.selection("only", scenarios)
  },
  Effect.fnUntraced(function* ({ dist, only, runs, ...options }) {
    const table = yield* Benchmark.measureScenarios(only, { ...options, dist: yield* Nodes.install(dist) }, runs)
    yield* Console.log(`${table}\n\n- ${Benchmark.describeSetup(runs)}`)
  })
)

Benchmark.runMain(Command.run(command, { version: "" }))
