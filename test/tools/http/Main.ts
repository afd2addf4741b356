/**
 * `npm run bench -- http`: five sidecars beside five members of etcd, and a standalone node beside a bare `node:http` server. Linux only.
 */
import * as Arr from "effect/Array"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import { emptyFolder } from "../../process/Executable.ts"
import { formatNumber, formatRuns } from "../Results.ts"
import * as Benchmark from "../service/Benchmark.ts"
import { install } from "../service/Nodes.ts"
import { indices, type Run, supervise } from "../service/Processes.ts"
import { etcd } from "../service/systems/Etcd.ts"
import { cpuMs, untilIdle } from "../service/Usage.ts"
import * as Markdown from "../tables/Markdown.ts"
import * as Client from "./Client.ts"
import * as Servers from "./Servers.ts"

interface Workload {
  readonly operation: "put" | "get"
  readonly inFlight: number
}

interface Comparison {
  /** For `--only`. */
  readonly name: string
  readonly label: string
  readonly start: (dist: string) => Run<readonly [own: Servers.Server, baseline: Servers.Server]>
  readonly workloads: ReadonlyArray<Workload>
  /** The share of `--seconds` and `--warm-up` that it gets. A single process is steady sooner. */
  readonly share: number
}

const beside = (
  name: string,
  label: string,
  own: (dist: string) => Run<Servers.Server>,
  ...operations: ReadonlyArray<Workload["operation"]>
): Comparison => ({
  name: `single-${name}`,
  label: `${label} / bare server`,
  start: (dist) => Effect.all([own(dist), Servers.bareNode]),
  workloads: operations.map((operation) => ({ operation, inFlight: 16 })),
  share: 0.2
})

const comparisons: ReadonlyArray<Comparison> = [
  {
    name: "cluster",
    label: "five sidecars / etcd",
    start: (dist) => Effect.all([Servers.sidecars(dist), Effect.andThen(etcd.describe, Servers.etcd(dist))]),
    workloads: [
      { operation: "put", inFlight: 64 },
      { operation: "put", inFlight: 1 },
      { operation: "get", inFlight: 64 }
    ],
    share: 1
  },
  beside("memory", "one node", (dist) => Servers.standalone(dist, 0, "--in-memory"), "get", "put"),
  beside(
    "data",
    "one node with --data",
    (dist) => Effect.flatMap(emptyFolder, (data) => Servers.standalone(dist, 0, "--data", data)),
    "put"
  ),
  beside(
    "watchers",
    "one node with 256 watchers of other keys",
    (dist) => Servers.standalone(dist, 256, "--in-memory"),
    "put"
  )
]

/** Runs a load, and waits until the servers have done all that it has caused. That counts as its processor time. */
const apply = Effect.fnUntraced(function* (
  server: Servers.Server,
  { inFlight, operation }: Workload,
  nextKey: () => string | undefined
) {
  const { expected, request } = server[operation]
  const next = () => {
    const key = nextKey()
    return key === undefined ? undefined : request(key)
  }
  const beforeMs = cpuMs(server.pids)
  const { answered, elapsedMs } = yield* Client.run({ ports: server.ports, inFlight, next, expected })
  yield* untilIdle(server.pids, 100)
  return {
    perSecond: (1000 * answered) / elapsedMs,
    cpuMicroseconds: (1000 * (cpuMs(server.pids) - beforeMs)) / answered
  }
})

/** Gives keys for so many seconds, counted from the first key. */
const forSeconds = (seconds: number, nextKey: () => string): (() => string | undefined) => {
  let endMs: number | undefined
  return () => {
    endMs ??= performance.now() + 1000 * seconds
    return performance.now() < endMs ? nextKey() : undefined
  }
}

/** Warms a server up, and returns what measures one run. Every write has a new key; reads go through the keys of the warm-up. */
const warmUp = Effect.fnUntraced(function* (server: Servers.Server, writes: number, seconds: number) {
  let written = 0
  let read = 0
  const keys = { put: () => `block/${written++}`, get: () => `block/${read++ % writes}` }
  yield* apply(server, { operation: "put", inFlight: 64 }, () => (written < writes ? keys.put() : undefined))
  yield* apply(server, { operation: "get", inFlight: 64 }, () => (read < writes ? keys.get() : undefined))
  return (workload: Workload) => apply(server, workload, forSeconds(seconds, keys[workload.operation]))
})

interface Options {
  readonly dist: string
  readonly runs: number
  readonly seconds: number
  readonly writes: number
}

type Pair<A> = Readonly<Record<"own" | "baseline", A>>

/** Measures one after the other. Neither is the first in every run. */
const inTurn = <A>(run: number, { baseline, own }: Pair<Run<A>>): Run<Pair<A>> =>
  Effect.all(run % 2 === 0 ? { own, baseline } : { baseline, own })

const nameOf = ({ inFlight, operation }: Workload): string => `${operation.toUpperCase()}, ${inFlight} in flight`

const figuresOf = (pairs: ReadonlyArray<Pair<Effect.Success<ReturnType<typeof apply>>>>): Markdown.Row =>
  [
    pairs.map(({ own }) => own.perSecond),
    pairs.map(({ baseline }) => baseline.perSecond),
    pairs.map(({ baseline, own }) => own.perSecond / baseline.perSecond),
    pairs.map(({ own }) => own.cpuMicroseconds),
    pairs.map(({ baseline }) => baseline.cpuMicroseconds)
  ].map(formatRuns)

const compare = Effect.fnUntraced(function* (
  { label, share, start, workloads }: Comparison,
  { dist, runs, seconds, writes }: Options
) {
  const prepare = (server: Servers.Server) => warmUp(server, Math.ceil(share * writes), share * seconds)
  const servers = yield* start(dist)
  const own = yield* prepare(servers[0])
  const baseline = yield* prepare(servers[1])
  const rounds = yield* Effect.forEach(
    indices(runs).flatMap((run) => workloads.map((workload) => ({ run, workload }))),
    Effect.fnUntraced(function* ({ run, workload }) {
      yield* Console.error(`${label}: run ${run + 1} of ${runs}, ${workload.operation}, ${workload.inFlight} in flight`)
      return { workload, ...(yield* inTurn(run, { own: own(workload), baseline: baseline(workload) })) }
    })
  )
  return workloads.map((workload) => [
    label,
    nameOf(workload),
    ...figuresOf(rounds.filter((round) => round.workload === workload))
  ])
})

/** The warm-up itself: each run starts new clusters, and writes to each for six intervals in a row. */
const compareFresh = Effect.fnUntraced(function* ({ dist, runs, seconds }: Options) {
  const label = "five new sidecars / new etcd"
  const workload: Workload = { operation: "put", inFlight: 64 }
  const intervals = indices(6)
  const measure = Effect.fnUntraced(function* (start: Run<Servers.Server>) {
    const server = yield* start
    let written = 0
    const nextKey = () => `block/${written++}`
    return yield* Effect.forEach(intervals, () => apply(server, workload, forSeconds(seconds, nextKey)))
  }, supervise)
  yield* etcd.describe
  const rounds = yield* Effect.forEach(
    indices(runs),
    Effect.fnUntraced(function* (run) {
      yield* Console.error(`${label}: run ${run + 1} of ${runs}`)
      const pair = yield* inTurn(run, { own: measure(Servers.sidecars(dist)), baseline: measure(Servers.etcd(dist)) })
      return Arr.zipWith(pair.own, pair.baseline, (own, baseline) => ({ own, baseline }))
    })
  )
  return intervals.map((index) => [
    label,
    `${nameOf(workload)}, ${formatNumber(index * seconds)}–${formatNumber((index + 1) * seconds)} s`,
    ...figuresOf(rounds.flatMap((round) => round[index] ?? []))
  ])
})

const measurements: ReadonlyArray<{
  readonly name: string
  readonly measure: (options: Options) => Run<ReadonlyArray<Markdown.Row>>
}> = [
  { name: "fresh", measure: compareFresh },
  ...comparisons.map((one) => ({ name: one.name, measure: (options: Options) => compare(one, options) }))
]

const command = Command.make(
  "npm run bench -- http",
  {
    ...Benchmark.flags,
    seconds: Benchmark.positive(
      Flag.Finite("seconds"),
      4,
      "How long a run lasts in the cluster, and each of the six intervals of fresh; a fifth of it at one node"
    ),
    writes: Benchmark.positive(
      Flag.Int("warm-up"),
      60_000,
      "Writes, and then reads, before the first run; a fifth of them at one node"
    ),
    selected: Benchmark.selection("only", measurements)
  },
  Effect.fnUntraced(function* ({ selected, ...given }) {
    const options = { ...given, dist: yield* install(given.dist) }
    const rows = yield* Effect.forEach(selected, ({ measure }) => supervise(measure(options)))
    const head = ["servers / baseline", "request", "per second", "baseline", "ratio", "CPU µs", "baseline"]
    const notes = [
      Benchmark.describeSetup(options.runs),
      "All servers have the same client, which keeps its connections alive and spreads them over the nodes. CPU is that of all server processes, for each request.",
      "A sidecar acknowledges a write after its own fsync, etcd after that of a majority. etcd's reads are serializable: local, as a sidecar's are."
    ]
    yield* Console.log(`${Markdown.table(head, rows.flat())}\n\n${notes.map((note) => `- ${note}`).join("\n")}`)
  })
)

Benchmark.runMain(Command.run(command, { version: "" }))
