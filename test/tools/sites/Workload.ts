/**
 * One run of `npm run bench -- sites`: a new cluster is warmed up, saturated, left idle, loaded by half, and has a site cut off.
 */
import { cpus } from "node:os"
import * as Effect from "effect/Effect"
import { sumAll } from "effect/Number"
import * as Schedule from "effect/Schedule"
import { median, quantile } from "../Results.ts"
import type { Row, Sample } from "../service/Benchmark.ts"
import { nowMs } from "../service/Clock.ts"
import { paced } from "../service/Paced.ts"
import { concurrently, indices, poll, roundRobin, type Run, within } from "../service/Processes.ts"
import * as Network from "./Network.ts"
import { type Site, type System, watchedPrefix } from "./Systems.ts"

export interface Options {
  readonly dist: string
  readonly seconds: number
  readonly warmUpWrites: number
  readonly cutSeconds: number
}

export const rows: ReadonlyArray<Row> = [
  { id: "rate64", label: "writes a second, 64 in flight" },
  { id: "rate", label: "writes a second, saturated" },
  { id: "ackMs", label: "ms until a lone write is acknowledged, p50" },
  { id: "loneMs", label: "ms until it is visible everywhere, p50" },
  { id: "halfP50Ms", label: "the same under half of the saturated load, p50" },
  { id: "halfP99Ms", label: "p99" },
  { id: "lateP99Ms", label: "p99 in the second half of that load" },
  { id: "idle", label: "% of the cores' time that is idle under that load" },
  { id: "cutWrites", label: "% of writes acknowledged at a site that is cut off" },
  { id: "cutReads", label: "% of reads answered there" },
  { id: "restWrites", label: "% of writes acknowledged at another site" },
  { id: "healMs", label: "ms from the heal until all sites agree" }
]

const deadlineSeconds = 120
/** A node takes 1,024 connections. */
const inFlightSteps = [256, 1000, 3000]
const probesPerSecond = 50

/** The times of all cores together, since the machine started. */
const readCoreTimes = () => ({
  idleMs: sumAll(cpus().map(({ times }) => times.idle)),
  totalMs: sumAll(cpus().flatMap(({ times }) => Object.values(times)))
})

/** Writes new keys, and counts those that were acknowledged. */
const makeWriter = (sites: ReadonlyArray<Site>) => {
  let sent = 0
  let acknowledged = 0
  const put = (site: Site, prefix: string) =>
    Effect.suspend(() => {
      const key = `${prefix}${sent++}`
      return Effect.map(site.put(key), () => (acknowledged++, key))
    })
  const counts = Effect.forEach(sites, ({ count }) => count, concurrently)
  return {
    put,
    /** Writes to the sites in turn. An election may fail a write, and a client would send it again. */
    write: (prefix: string) =>
      Effect.suspend(() => put(roundRobin(sites, sent), prefix)).pipe(
        Effect.retry({ times: 20, schedule: Schedule.spaced("100 millis") })
      ),
    untilAgreed: counts.pipe(
      Effect.filterOrFail((all) => all.every((count) => count === all[0] && count >= acknowledged)),
      Effect.retry(Schedule.spaced("10 millis")),
      within(deadlineSeconds, "every site to have every acknowledged write")
    )
  }
}

type Writer = ReturnType<typeof makeWriter>

/** A write counts once all sites have it. */
const measureRate = Effect.fnUntraced(function* ({ untilAgreed, write }: Writer, inFlight: number, seconds: number) {
  const startMs = nowMs()
  let writes = 0
  const loop = Effect.gen(function* () {
    for (; nowMs() - startMs < 1000 * seconds; writes++) yield* write("k")
  })
  yield* Effect.forEach(indices(inFlight), () => loop, concurrently)
  yield* untilAgreed
  return (1000 * writes) / (nowMs() - startMs)
})

/** Has more writes in flight, for as long as that gains a tenth. */
const saturate = Effect.fnUntraced(function* (writer: Writer, seconds: number) {
  const rate64 = yield* measureRate(writer, 64, seconds)
  let rate = rate64
  let earlier = 0
  for (const inFlight of inFlightSteps) {
    if (rate < 1.1 * earlier) break
    earlier = rate
    rate = Math.max(rate, yield* measureRate(writer, inFlight, seconds))
  }
  return { rate64, rate }
})

/** Watches at all sites. Returns a write that reports when it was acknowledged, and when the last watcher had it. */
const makeProbe = Effect.fnUntraced(function* (sites: ReadonlyArray<Site>, { write }: Writer) {
  const seenAtMs = sites.map(() => new Map<string, number>())
  yield* Effect.forEach(sites, ({ watch }, index) => watch((key) => roundRobin(seenAtMs, index).set(key, nowMs())))
  const probe = Effect.gen(function* () {
    const sentMs = nowMs()
    const key = yield* write(watchedPrefix)
    const ackMs = nowMs() - sentMs
    const lastSeenMs = Effect.sync(() => Math.max(...seenAtMs.map((seen) => seen.get(key) ?? Infinity)))
    const seenMs = yield* within(deadlineSeconds, "every watcher")(poll(lastSeenMs, Number.isFinite))
    return { ackMs, visibleMs: seenMs - sentMs }
  })
  return { probe }
})

const measureCut = Effect.fnUntraced(function* (
  network: Network.Network,
  sites: ReadonlyArray<Site>,
  { put, untilAgreed, write }: Writer,
  seconds: number
) {
  const cutOff = roundRobin(sites, 0)
  const other = roundRobin(sites, 1)
  const known = yield* Effect.tap(write("k"), untilAgreed)
  const percentOk = (request: Effect.Effect<unknown, Error>) =>
    Effect.map(
      paced(10, seconds, Effect.isSuccess(Effect.timeout(request, "1 second"))),
      (results) => (100 * results.filter(Boolean).length) / results.length
    )
  yield* network.setCut({ site: 0, pids: [cutOff.pid] })
  const shares = yield* Effect.all(
    {
      cutWrites: percentOk(put(cutOff, "k")),
      cutReads: percentOk(cutOff.get(known)),
      restWrites: percentOk(put(other, "k"))
    },
    concurrently
  )
  yield* network.setCut(undefined)
  const healedMs = nowMs()
  yield* untilAgreed
  return { ...shares, healMs: nowMs() - healedMs }
})

export const run = (
  system: System,
  delayMs: number,
  { cutSeconds, dist, seconds, warmUpWrites }: Options
): Run<Sample> =>
  Effect.gen(function* () {
    const network = yield* Network.make(delayMs)
    const sites = yield* within(deadlineSeconds, `${system.name} to start`)(system.start(network, dist))
    const writer = makeWriter(sites)
    yield* Effect.replicateEffect(writer.write("k"), warmUpWrites, { concurrency: 512, discard: true })
    yield* writer.untilAgreed
    const rates = yield* saturate(writer, seconds)
    const { probe } = yield* makeProbe(sites, writer)
    const lone = yield* paced(20, seconds, probe)
    const before = readCoreTimes()
    const [loaded] = yield* Effect.all(
      [paced(probesPerSecond, 2 * seconds, probe), paced(rates.rate / 2, 2 * seconds, writer.write("k"))],
      concurrently
    )
    const after = readCoreTimes()
    const loadedMs = loaded.map(({ visibleMs }) => visibleMs)
    return {
      ...rates,
      ackMs: median(lone.map(({ ackMs }) => ackMs)),
      loneMs: median(lone.map(({ visibleMs }) => visibleMs)),
      halfP50Ms: median(loadedMs),
      halfP99Ms: quantile(loadedMs, 0.99),
      lateP99Ms: quantile(loadedMs.slice(loadedMs.length / 2), 0.99),
      idle: (100 * (after.idleMs - before.idleMs)) / (after.totalMs - before.totalMs),
      ...(yield* measureCut(network, sites, writer, cutSeconds))
    }
  })
