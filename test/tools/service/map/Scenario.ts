/**
 * A scenario of `npm run bench -- map`, and the keys that scenarios share.
 */
import * as Effect from "effect/Effect"
import * as Random from "effect/Random"
import type { LoneMap } from "../../../service/map/LoneMap.ts"
import { indices } from "../Processes.ts"
import type * as Benchmark from "../Benchmark.ts"
import { mainThreadCpuMs } from "../Usage.ts"
import { keyBytes, valueBytes } from "../Workloads.ts"

export interface Options {
  /** The build whose executable is started. */
  readonly dist: string
  /** The factor for the numbers of keys. */
  readonly scale: number
  /** How often each key is overwritten. */
  readonly rounds: number
}

export type Scenario = Benchmark.Scenario<Options>

/** A number of keys at a scale. It is a multiple of ten, so that each prefix without the last digit has ten keys. */
export const scaled = (count: number, scale: number): number => 10 * Math.ceil((count * scale) / 10)

/** Keys and values are parsed, as those of a message are: V8 would keep a concatenation as its parts. */
const asParsed = (text: string): string => JSON.parse(`"${text}"`)

export const keyOf = (index: number): string => asParsed(`key/${String(index).padStart(keyBytes - 4, "0")}`)

/** 0 to `count` - 1 in an order that depends only on the seed. */
export const shuffled = (count: number, seed: number): ReadonlyArray<number> =>
  Effect.runSync(Random.withSeed(Random.shuffle(indices(count)), seed))

/** Writes a value that no other key and no other round has. */
export const put = (map: LoneMap, index: number, round: number, ttlMs?: number): void => {
  const value = asParsed(`${index}/${round}`.padEnd(valueBytes, "v"))
  const reply = map.ask({
    type: "map_put",
    key: keyOf(index),
    value,
    ...(ttlMs === undefined ? {} : { ttl_ms: ttlMs })
  })
  if (reply?.type !== "map_put_ok") throw new Error(`a put was answered with ${JSON.stringify(reply)}`)
}

/** Lets time pass, with the ticks that are due in it. */
export const advance = (map: LoneMap, ms: number): void => {
  const untilMs = map.nowMs + ms
  for (let { dueMs } = map; dueMs <= untilMs; { dueMs } = map) {
    map.nowMs = Math.max(map.nowMs, dueMs)
    map.step({ _tag: "Tick" })
  }
  map.nowMs = untilMs
}

/** The processor time that the main thread takes for some work, to within a tick of the kernel. */
export const timeCpuMs = (work: () => void): number => {
  const beforeMs = mainThreadCpuMs(process.pid)
  work()
  return mainThreadCpuMs(process.pid) - beforeMs
}

/** The heap that is in use after a garbage collection. */
export const heapMB = (): number => {
  if (globalThis.gc === undefined) throw new Error("run node with --expose-gc")
  globalThis.gc()
  return process.memoryUsage().heapUsed / 1e6
}
