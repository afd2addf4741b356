/**
 * Measures how busy this machine is. Runs in real time share it with each other, and with whatever else it does.
 */
import { readFileSync } from "node:fs"
import { cpus } from "node:os"
import { performance } from "node:perf_hooks"
import { availableMemory, cpuUsage, platform } from "node:process"
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import { list, number } from "../../../node/text/Words.ts"

const sampleMs = 50

/** Timers that are later than this show that the harness is short of processor time. */
const maxLagMs = 100

/**
 * The highest acceptable event loop utilization of the harness, whose single thread routes the messages of all runs.
 */
const maxUtilization = 0.6

/** With more threads than this waiting for each core, nodes wait noticeably. */
const maxThreadsPerCore = 3

/** The free memory needed to start another run. Several runs may be starting at once, each with five processes. */
const minFreeBytes = 1_000_000_000

/** Checked only on Linux. Other systems count their file cache as used memory, so they report too little as free. */
const lacksMemory = (): boolean => platform === "linux" && availableMemory() < minFreeBytes

/** How many threads want a core right now; 0 where the system does not tell. */
const runnableThreads = (): number =>
  Result.getOrElse(
    Result.try(() => Number(/ (\d+)\//.exec(readFileSync("/proc/loadavg", "latin1"))?.[1] ?? 0)),
    () => 0
  )

/** How busy the machine was during some time. */
export interface Load {
  /** The longest event loop delay of the harness. */
  readonly stallMs: number
  /** Whether there were more than `maxThreadsPerCore` runnable threads per core for over a third of the time. */
  readonly wasCrowded: boolean
}

/** If the harness stalls for longer than this, the delayed messages may have triggered a timeout inside a node. */
export const maxStallMs = 250

/** The warning for a run under this load; undefined if the machine was not overloaded. */
export const explainOverload = ({ stallMs, wasCrowded }: Load): string | undefined => {
  const signs = [
    ...(wasCrowded ? [`more than ${maxThreadsPerCore} threads waited for each core`] : []),
    ...(stallMs > maxStallMs ? [`the tester was held up for ${number(stallMs)} ms`] : [])
  ]
  return signs.length === 0
    ? undefined
    : `the machine was overloaded during this run, by the nodes or by other programs: ${list(signs)}. ` +
        "That may explain timeouts and high latencies; try an idle machine or virtual time; or try a lower --rate"
}

/** The state of the machine. */
export interface Machine {
  /** Whether the harness lags or memory is short, so that another run would disturb those in progress. */
  readonly isFull: () => boolean
  /** Whether many threads compete for the cores, perhaps those of other programs. */
  readonly isCrowded: () => boolean
  /** Runs an effect, and also returns how busy the machine was meanwhile. */
  readonly measure: <A, E, R>(effect: Effect.Effect<A, E, R>) => Effect.Effect<readonly [A, Load], E, R>
  /** By what factor a computation is slowed down by other work right now. It blocks the thread for a moment. */
  readonly measureSlowdown: Effect.Effect<number>
}

/**
 * How long `measureSlowdown` spins. It must outlast the priority boost that the OS gives to a process after a sleep.
 */
const spinMs = 200

const measureSlowdown: Effect.Effect<number> = Effect.sync(() => {
  const startedAt = performance.now()
  const before = cpuUsage()
  while (performance.now() - startedAt < spinMs);
  const { system, user } = cpuUsage(before)
  return Math.max(1, (performance.now() - startedAt) / Math.max(1, (system + user) / 1000))
})

/** Watches the machine until the scope closes. */
export const watch = Effect.gen(function* () {
  const cores = Math.max(1, cpus().length)
  const watchers = new Set<{ stallMs: number; samples: number; crowded: number }>()
  let lagMs = 0
  let utilization = 0
  let threads = 0
  const isCrowded = () => threads > maxThreadsPerCore * cores
  const sample = Effect.gen(function* () {
    const before = performance.now()
    const loop = performance.eventLoopUtilization()
    yield* Effect.sleep(sampleMs)
    const lateMs = performance.now() - before - sampleMs
    for (const watcher of watchers) {
      watcher.stallMs = Math.max(watcher.stallMs, lateMs)
      watcher.samples++
      watcher.crowded += Number(isCrowded())
    }
    lagMs = Math.max(lateMs, 0.8 * lagMs)
    utilization += 0.1 * (performance.eventLoopUtilization(loop).utilization - utilization)
    threads += 0.1 * (runnableThreads() - threads)
  })
  yield* Effect.forkScoped(Effect.forever(sample))
  const machine: Machine = {
    isFull: () => lagMs > maxLagMs || utilization > maxUtilization || lacksMemory(),
    isCrowded,
    measureSlowdown,
    measure: (effect) =>
      Effect.suspend(() => {
        const watcher = { stallMs: 0, samples: 0, crowded: 0 }
        watchers.add(watcher)
        return effect.pipe(
          Effect.map(
            (result) =>
              [result, { stallMs: watcher.stallMs, wasCrowded: 3 * watcher.crowded > watcher.samples }] as const
          ),
          Effect.ensuring(Effect.sync(() => watchers.delete(watcher)))
        )
      })
  }
  return machine
})
