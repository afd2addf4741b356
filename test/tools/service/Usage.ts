/**
 * What processes use, as Linux counts it: processor time, memory and TCP payload.
 */
import { readdirSync, readFileSync, writeFileSync } from "node:fs"
import * as Effect from "effect/Effect"
import { sumAll } from "effect/Number"
import * as ChildProcess from "effect/process/ChildProcess"
import { text } from "../../process/Executable.ts"
import { RunFailed } from "./Processes.ts"

/** The time of a thread on a core, and waiting for one. `stat` has steps of 10 ms, `schedstat` has ns. */
export const schedstat = (pid: number, thread: number | string) => {
  const [runningNs, waitingNs] = readFileSync(`/proc/${pid}/task/${thread}/schedstat`, "utf8").split(" ")
  return { runningMs: Number(runningNs) / 1e6, waitingMs: Number(waitingNs) / 1e6 }
}

const threads = (pid: number) => readdirSync(`/proc/${pid}/task`).map((thread) => schedstat(pid, thread))

/** The processor time of all threads of these processes so far. Node and Go keep their threads. */
export const cpuMs = (pids: ReadonlyArray<number>): number =>
  sumAll(pids.flatMap(threads).map(({ runningMs }) => runningMs))

/** The processor time of the main thread so far: without what V8 collects and compiles in the background. */
export const mainThreadCpuMs = (pid: number): number => schedstat(pid, pid).runningMs

/** The processor time of this process's children that have ended, in steps of 10 ms: `cutime` and `cstime` in proc(5). */
export const childrenCpuMs = (): number => {
  const fieldsAfterName = readFileSync("/proc/self/stat", "utf8")
    .replace(/^.*\) /s, "")
    .split(" ")
  return 10 * sumAll(fieldsAfterName.slice(13, 15).map(Number))
}

const idleShare = 0.25

/** Waits for a window in which each of these processes is mostly idle. One that waits for a core is not idle. */
export const untilIdle = Effect.fnUntraced(function* (pids: ReadonlyArray<number>, windowMs: number) {
  const sample = () => pids.map((pid) => schedstat(pid, pid)).map(({ runningMs, waitingMs }) => runningMs + waitingMs)
  for (;;) {
    const before = sample()
    yield* Effect.sleep(windowMs)
    if (sample().every((busyMs, index) => busyMs - (before[index] ?? 0) < idleShare * windowMs)) return
  }
})

const memoryMiB = (pid: number, field: "VmHWM" | "VmRSS"): number =>
  Number(new RegExp(`^${field}:\\s*(\\d+) kB$`, "m").exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1]) / 1024

/** Resets the kernel's record of the peak resident memory of a process. */
export const trackMemory = (pid: number) => {
  writeFileSync(`/proc/${pid}/clear_refs`, "5")
  return { beforeMiB: memoryMiB(pid, "VmRSS"), peakMiB: () => memoryMiB(pid, "VmHWM") }
}

/** The payload that each TCP socket of these processes has received (`tcp_info`), by its two addresses. */
const receivedBytes = Effect.fnUntraced(function* (pids: ReadonlyArray<number>) {
  const ss = yield* Effect.mapError(
    ChildProcess.make("ss", ["--tcp", "--info", "--numeric", "--processes", "--oneline", "state", "established"]),
    () => new RunFailed({ message: "ss, which counts the bytes, is missing: apt-get install iproute2" })
  )
  const lines = (yield* text(ss.stdout)).split("\n")
  return new Map(
    lines
      .filter((line) => pids.includes(Number(/\bpid=(\d+)/.exec(line)?.[1])))
      .map((line) => [line.split(/\s+/).slice(2, 4).join(" "), Number(/\bbytes_received:(\d+)/.exec(line)?.[1] ?? 0)])
  )
}, Effect.scoped)

/** The counter of a socket ends with it. etcd opens and closes connections for health probes, of about 1 kB each. */
const negligibleBytes = 10_000

/**
 * Starts to count the TCP payload between these processes. Each byte counts once, at its
 * receiver. The counters are those of sockets, so other traffic on loopback does not count.
 */
export const trackTraffic = Effect.fnUntraced(function* (pids: ReadonlyArray<number>) {
  const before = yield* receivedBytes(pids)
  const bytes = Effect.gen(function* () {
    const after = yield* receivedBytes(pids)
    const closed = [...before].filter(([socket, received]) => !after.has(socket) && received > negligibleBytes).length
    if (closed > 0) yield* Effect.logWarning(`${closed} busy sockets were closed: their bytes are not counted`)
    return sumAll([...after].map(([socket, received]) => received - (before.get(socket) ?? 0)))
  })
  return { bytes }
})
