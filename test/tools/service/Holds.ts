/**
 * How long this process's event loop is held, and by what. A hold is the time between two turns of a timer.
 */
import { type PerformanceEntry, PerformanceObserver } from "node:perf_hooks"
import * as Effect from "effect/Effect"
import { sumAll } from "effect/Number"
import type * as Benchmark from "./Benchmark.ts"
import type { Run } from "./Processes.ts"
import * as Usage from "./Usage.ts"

/** What `measure` returns. Linux updates the time on a core at each tick, so the parts may be a few ms off. */
export const rows: ReadonlyArray<Benchmark.Row> = [
  { id: "holdMs", label: "longest hold of the event loop, ms" },
  { id: "runningMs", label: "of that, on a core" },
  { id: "waitingMs", label: "waiting for a core" },
  { id: "otherMs", label: "neither: blocked, or stolen by the hypervisor" },
  { id: "gcMs", label: "garbage collection, within these three" },
  { id: "maxRunningMs", label: "most ms on a core in any hold" }
]

const readClocks = () => ({ ...Usage.schedstat(process.pid, process.pid), wallMs: performance.now() })

/** Measures the holds during some work, and calls `onTurn` after each. */
export const measure = Effect.fnUntraced(function* (work: Run<unknown>, onTurn: (nowMs: number) => void) {
  const collections: Array<PerformanceEntry> = []
  const observer = new PerformanceObserver((list) => collections.push(...list.getEntries()))
  observer.observe({ type: "gc" })
  let last = readClocks()
  let from = last
  let to = last
  let maxRunningMs = 0
  const timer = setInterval(() => {
    const now = readClocks()
    if (now.wallMs - last.wallMs > to.wallMs - from.wallMs) [from, to] = [last, now]
    maxRunningMs = Math.max(maxRunningMs, now.runningMs - last.runningMs)
    last = now
    onTurn(now.wallMs)
  }, 1)
  const stop = Effect.sync(() => {
    clearInterval(timer)
    collections.push(...observer.takeRecords())
    observer.disconnect()
  })
  // The last hold ends only at the next turn.
  yield* work.pipe(Effect.andThen(Effect.sleep(2)), Effect.ensuring(stop))
  const holdMs = to.wallMs - from.wallMs
  const runningMs = to.runningMs - from.runningMs
  const waitingMs = to.waitingMs - from.waitingMs
  const pauses = collections.filter(({ startTime }) => from.wallMs <= startTime && startTime < to.wallMs)
  const gcMs = sumAll(pauses.map(({ duration }) => duration))
  return { holdMs, runningMs, waitingMs, otherMs: Math.max(0, holdMs - runningMs - waitingMs), gcMs, maxRunningMs }
})
