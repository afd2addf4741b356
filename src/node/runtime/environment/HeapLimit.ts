/**
 * How much data V8's heap can hold.
 *
 * V8 aborts the process when its old generation is full, but reports only `heap_size_limit`, the sum of both
 * generations. The young generation can take 96 MB of that sum, however small the user has made the old generation. So
 * the old generation's limit is derived from the options of Node.js.
 */
import { memoize } from "effect/Function"
import * as Predicate from "effect/Predicate"
import { findHost, type Host } from "./Host.ts"

/** The "MB" of `--max-memory-mb`, as in Node's own flags. */
export const mebibyte = 1024 * 1024

/** The limits of a thread's heap. */
export interface HeapLimit {
  /** The limit of both generations together. */
  readonly totalBytes: number
  /** The limit of the old generation. It is `totalBytes` if this thread sees no option that sizes a generation. */
  readonly oldBytes: number
}

/** The last value of a flag of Node.js. Undefined if the flag is absent, or is 0, which selects the default. */
const flagOf = ({ env, execArgv }: Host, name: string): number | undefined => {
  const pattern = new RegExp(`${name.replaceAll("-", "[-_]")}[= ]"?([\\d.]+)`, "g")
  return Number([...`${env["NODE_OPTIONS"] ?? ""} ${execArgv.join(" ")}`.matchAll(pattern)].at(-1)?.[1]) || undefined
}

/** The young generation takes three semi-spaces, and V8 rounds their size up to a power of two. */
const youngBytesOf = (semiSpaceMb: number): number => 3 * 2 ** Math.ceil(Math.log2(semiSpaceMb)) * mebibyte

/**
 * The old generation that a worker's `resourceLimits` set. Undefined if these limits do not add up to the heap: flags
 * override them, and a worker with its own `execArgv` or `env` cannot see those flags.
 */
const workerOldBytesOf = (host: Host, totalBytes: number): number | undefined => {
  const { resourceLimits } = host.getBuiltinModule("node:worker_threads")
  const { maxOldGenerationSizeMb = 0, maxYoungGenerationSizeMb = 0 } = resourceLimits
  const oldBytes = maxOldGenerationSizeMb * mebibyte
  return oldBytes + youngBytesOf(maxYoungGenerationSizeMb / 3) === totalBytes ? oldBytes : undefined
}

/** Tries the options in the order in which they override each other. */
const oldBytesOf = (host: Host, totalBytes: number): number => {
  const percentage = flagOf(host, "max-old-space-size-percentage")
  if (percentage !== undefined) {
    const memoryBytes = Math.min(host.getBuiltinModule("node:os").totalmem(), host.constrainedMemory() || Infinity)
    return Math.floor((memoryBytes * percentage) / 100 / mebibyte) * mebibyte
  }
  const oldMb = flagOf(host, "max-old-space-size")
  if (oldMb !== undefined) return oldMb * mebibyte
  const semiSpaceMb = flagOf(host, "max-semi-space-size")
  if (semiSpaceMb !== undefined) return totalBytes - youngBytesOf(semiSpaceMb)
  return workerOldBytesOf(host, totalBytes) ?? totalBytes
}

const limitOf = memoize((host: Host): HeapLimit => {
  const totalBytes = host.getBuiltinModule("node:v8").getHeapStatistics().heap_size_limit
  return { totalBytes, oldBytes: Math.min(totalBytes, oldBytesOf(host, totalBytes)) }
})

/** The limits of this thread. A browser has none. */
export const current = (): HeapLimit => {
  const host = findHost()
  return host === undefined ? { totalBytes: Infinity, oldBytes: Infinity } : limitOf(host)
}

/** Whether a worker's `error` event says that the worker reached its heap limit. */
export const isWorkerOutOfMemory = (error: unknown): boolean =>
  Predicate.hasProperty(error, "code") && error.code === "ERR_WORKER_OUT_OF_MEMORY"
