/**
 * `npm run bench -- connections`: whether new and open connections starve each other at one node with `--data`.
 */
import * as Arr from "effect/Array"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import { emptyFolder } from "../../process/Executable.ts"
import { formatNumber, formatRuns, median, quantile } from "../Results.ts"
import * as Benchmark from "../service/Benchmark.ts"
import { nowMs } from "../service/Clock.ts"
import { install } from "../service/Nodes.ts"
import { paced } from "../service/Paced.ts"
import { concurrently, indices, roundRobin, supervise } from "../service/Processes.ts"
import * as Http from "../sites/Http.ts"
import * as Markdown from "../tables/Markdown.ts"
import * as Flood from "./Flood.ts"
import * as Servers from "./Servers.ts"

const writers = 64
const keys = 5000
const openReadsPerSecond = 40
const read = "GET /v1/keys/k/0"

const rows: ReadonlyArray<Benchmark.Row> = [
  { id: "writes", label: `writes a second, ${writers} in flight` },
  { id: "newP50Ms", label: "ms for a read on a new connection, p50" },
  { id: "newP99Ms", label: "the same, p99" },
  { id: "openP50Ms", label: "ms for a read on an open connection, p50" },
  { id: "openP99Ms", label: "the same, p99" },
  { id: "p50Ratio", label: "new ÷ open connection, p50" },
  { id: "p99Ratio", label: "the same, p99" },
  { id: "quietWrites", label: "writes a second of one writer, without other load" },
  { id: "floodWrites", label: "writes a second of one writer, in a flood of connections" },
  { id: "floodRatio", label: "in a flood ÷ without other load" }
]

const measureMs = Effect.fnUntraced(function* (action: Effect.Effect<unknown, Error>) {
  const startMs = nowMs()
  yield* action
  return nowMs() - startMs
})

/** Starts a node, and opens the keep-alive connections while it is still idle. Returns what loads the node. */
const startNode = Effect.fnUntraced(function* (dist: string, seconds: number) {
  const { ports } = yield* Servers.standalone(yield* install(dist), 0, "--data", yield* emptyFolder)
  const port = roundRobin(ports, 0)
  const writer = yield* Http.make(port)
  const reader = yield* Http.make(port)
  let written = 0
  const write = Effect.suspend(() => writer.request(`PUT /v1/keys/k/${written++ % keys}`, `${written}`))
  yield* Effect.replicateEffect(write, writers, concurrently)
  yield* Effect.replicateEffect(reader.request(read), openReadsPerSecond, concurrently)
  const readOnNewConnection = Effect.scoped(Effect.flatMap(Http.make(port), ({ request }) => request(read)))

  const measureWriteRate = Effect.fnUntraced(function* (inFlight: number) {
    const startMs = nowMs()
    const before = written
    const loop = Effect.repeat(write, { while: () => nowMs() - startMs < 1000 * seconds })
    yield* Effect.replicateEffect(loop, inFlight, concurrently)
    return (1000 * (written - before)) / (nowMs() - startMs)
  })

  const measure = Effect.fnUntraced(function* (connectionsPerSecond: number) {
    const [writes, newMs, openMs] = yield* Effect.all(
      [
        measureWriteRate(writers),
        paced(connectionsPerSecond, seconds, measureMs(readOnNewConnection)),
        paced(openReadsPerSecond, seconds, measureMs(reader.request(read)))
      ],
      concurrently
    )
    const newP50Ms = median(newMs)
    const newP99Ms = quantile(newMs, 0.99)
    const openP50Ms = median(openMs)
    const openP99Ms = quantile(openMs, 0.99)
    const quietWrites = yield* measureWriteRate(1)
    const floodWrites = yield* Effect.scoped(Effect.andThen(Flood.start(port, read), measureWriteRate(1)))
    const ratios = {
      p50Ratio: newP50Ms / openP50Ms,
      p99Ratio: newP99Ms / openP99Ms,
      floodRatio: floodWrites / quietWrites
    }
    return { writes, newP50Ms, newP99Ms, openP50Ms, openP99Ms, quietWrites, floodWrites, ...ratios }
  })

  return { dist, measure, measureWriteRate, samples: new Array<Benchmark.Sample>() }
})

const command = Command.make(
  "npm run bench -- connections",
  {
    ...Benchmark.flags,
    seconds: Benchmark.positive(Flag.Finite("seconds"), 5, "How long each load lasts"),
    against: Flag.String("against").pipe(Flag.withDefault(undefined), Flag.withDescription("A build to compare with"))
  },
  Effect.fnUntraced(function* ({ against, dist, runs, seconds }) {
    const own = yield* startNode(dist, seconds)
    const others = against === undefined ? [] : [yield* startNode(against, seconds)]
    const nodes = [own, ...others]
    // The warm-up.
    for (const { measure } of nodes) yield* measure(100)
    const connectionsPerSecond = (yield* own.measureWriteRate(writers)) / 8
    for (const run of indices(runs)) {
      for (const node of Arr.rotate(nodes, run)) {
        const title = `run ${run + 1} of ${runs}, ${node.dist}`
        node.samples.push(yield* Benchmark.measure(title, node.measure(connectionsPerSecond)))
      }
    }
    const formatRow = ({ id, label }: Benchmark.Row): Markdown.Row => {
      const valuesOf = ({ samples }: typeof own) => samples.map((sample) => sample[id] ?? NaN)
      const ratios = others.map((other) => Arr.zipWith(valuesOf(own), valuesOf(other), (a, b) => a / b))
      return [label, ...[...nodes.map(valuesOf), ...ratios].map((values) => formatRuns(values.filter(Number.isFinite)))]
    }
    const head = ["", ...nodes.map((node) => node.dist), ...others.map(() => "ratio")]
    const notes = [
      Benchmark.describeSetup(runs),
      `${formatNumber(connectionsPerSecond)} new connections a second: an eighth of the first build's write rate.`,
      `In a flood, ${Flood.clients} clients reconnect without a pause.`
    ]
    yield* Console.log(`${Markdown.table(head, rows.map(formatRow))}\n\n${notes.map((note) => `- ${note}`).join("\n")}`)
  }, supervise)
)

Benchmark.runMain(Command.run(command, { version: "" }))
