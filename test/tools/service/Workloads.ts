/**
 * The workloads of `npm run bench -- service`. Each run has a new cluster, warms it up, measures, and checks that no write is missing.
 */
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import { nowMs } from "./Clock.ts"
import { inFlight, saturate } from "./Load.ts"
import { concurrently, indices, poll, type Run, RunFailed, within } from "./Processes.ts"
import type { Cluster, StartOptions, System } from "./systems/System.ts"
import { quantile } from "../Results.ts"
import type { Row, Sample } from "./Benchmark.ts"
import * as Usage from "./Usage.ts"

export interface Options {
  readonly dist: string
  readonly seconds: number
  /** How many writes a cluster takes before it is measured. */
  readonly warmUpWrites: number
}

export interface Workload {
  /** For `--only`. */
  readonly name: string
  readonly rows: ReadonlyArray<Row>
  readonly run: (system: System, options: Options) => Run<Sample>
}

export const keyBytes = 16
export const valueBytes = 52
const value = "v".repeat(valueBytes)

export const pacedWritesPerSecond = 20
const deadlineSeconds = 120

/** Writes new keys to the nodes of a cluster in turn, and remembers when each was sent. */
const makeWriter = (cluster: Cluster, nodeCount: number) => {
  const sentAtMs = new Map<string, number>()
  const write = Effect.suspend(() => {
    const index = sentAtMs.size
    const key = `key/${index}`.padEnd(keyBytes, "_")
    sentAtMs.set(key, nowMs())
    // An election may fail a write. A client would send it again.
    return cluster.put(index % nodeCount, key, value).pipe(
      Effect.tapError((error) => Effect.logWarning(`a write has failed: ${error.message}`)),
      Effect.retry({ times: 3 }),
      Effect.as(key)
    )
  })
  const untilReplicated = Effect.forEach(
    indices(nodeCount),
    (node) => poll(cluster.count(node), (count) => count >= sentAtMs.size),
    concurrently
  ).pipe(within(deadlineSeconds, "every node to have every acknowledged write"))
  const verify = Effect.forEach(
    indices(nodeCount),
    Effect.fnUntraced(function* (node) {
      const keys = new Set(yield* cluster.keys(node))
      const missing = [...sentAtMs.keys()].filter((key) => !keys.has(key))
      if (missing.length === 0) return
      return yield* new RunFailed({
        message: `node ${node} lacks ${missing.length} acknowledged writes, such as ${missing[0]}`
      })
    })
  )
  const warmUp = (count: number) =>
    Effect.andThen(Effect.replicateEffect(write, count, { concurrency: inFlight, discard: true }), untilReplicated)
  return { sentAtMs, write, warmUp, untilReplicated, verify }
}

const startCluster = (system: System, options: StartOptions) =>
  system.start(options).pipe(within(deadlineSeconds, `${system.name} to start`))

export const throughput = (nodeCount: number): Workload => ({
  name: "throughput",
  rows: [
    { id: "rate", label: `acknowledged writes a second, ${nodeCount} nodes, ${inFlight} in flight` },
    { id: "serverUs", label: "processor µs a write, all servers" },
    { id: "clientUs", label: "processor µs a write, the client" },
    { id: "bytes", label: "bytes a write" },
    { id: "drainMs", label: "ms from the last acknowledgement until all nodes have all" }
  ],
  run: Effect.fnUntraced(function* (system, { dist, seconds, warmUpWrites }) {
    const cluster = yield* startCluster(system, { dist, nodeCount })
    const { untilReplicated, verify, warmUp, write } = makeWriter(cluster, nodeCount)
    yield* warmUp(warmUpWrites)

    const traffic = yield* Usage.trackTraffic([process.pid, ...cluster.pids])
    const before = { serverMs: Usage.cpuMs(cluster.pids), clientMs: Usage.cpuMs([process.pid]) }
    const { elapsedMs, writes } = yield* saturate(seconds, write)
    const acknowledgedAtMs = nowMs()
    // Replication after the acknowledgement is part of the cost of a write.
    yield* untilReplicated
    const sample = {
      rate: (1000 * writes) / elapsedMs,
      drainMs: nowMs() - acknowledgedAtMs,
      serverUs: (1000 * (Usage.cpuMs(cluster.pids) - before.serverMs)) / writes,
      clientUs: (1000 * (Usage.cpuMs([process.pid]) - before.clientMs)) / writes,
      bytes: (yield* traffic.bytes) / writes
    }
    yield* verify
    return sample
  })
})

/** Starts writes on a fixed schedule, whether earlier ones were acknowledged or not. Returns their keys. */
const paced = Effect.fnUntraced(function* (count: number, write: Effect.Effect<string, Error>) {
  const startMs = nowMs()
  const fibers: Array<Fiber.Fiber<string, Error>> = []
  for (const index of indices(count)) {
    yield* Effect.sleep(Math.max(0, startMs + (1000 * index) / pacedWritesPerSecond - nowMs()))
    fibers.push(yield* Effect.forkChild(write))
  }
  return yield* Fiber.joinAll(fibers)
})

export const latency = (nodeCount: number): Workload => ({
  name: `latency-${nodeCount}`,
  rows: [
    { id: "p50", label: `ms until all ${nodeCount} nodes show a write, p50` },
    { id: "p99", label: `ms until all ${nodeCount} nodes show a write, p99` }
  ],
  run: Effect.fnUntraced(function* (system, { dist, seconds, warmUpWrites }) {
    const seenAtMs = indices(nodeCount).map(() => new Map<string, number>())
    const watcher = (node: number, key: string, atMs: number) => {
      if (!seenAtMs[node]?.has(key)) seenAtMs[node]?.set(key, atMs)
    }
    const cluster = yield* startCluster(system, { dist, nodeCount, watcher })
    const { sentAtMs, untilReplicated, verify, warmUp, write } = makeWriter(cluster, nodeCount)
    /** Infinity while a node has not shown the key. */
    const latencyMs = (key: string) =>
      Math.max(...seenAtMs.map((seen) => seen.get(key) ?? Infinity)) - (sentAtMs.get(key) ?? NaN)
    const measure = (count: number) =>
      Effect.flatMap(paced(Math.ceil(count), write), (keys) =>
        poll(
          Effect.sync(() => keys.map(latencyMs)),
          (latencies) => latencies.every(Number.isFinite)
        ).pipe(within(deadlineSeconds, "every node to show every acknowledged write"))
      )

    yield* warmUp(warmUpWrites)
    // These wait until the watchers have worked off the warm-up.
    yield* measure(nodeCount)
    const latencies = yield* measure(seconds * pacedWritesPerSecond)
    yield* untilReplicated
    yield* verify
    return { p50: quantile(latencies, 0.5), p99: quantile(latencies, 0.99) }
  })
})
