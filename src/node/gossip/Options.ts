/**
 * Reads the options that are fixed when a node starts. They come from the context references in Settings.ts, from the
 * node's transport and journal, and from the size of its heap.
 */
import * as Effect from "effect/Effect"
import { memoize } from "effect/Function"
import * as Option from "effect/Option"
import * as Journal from "../runtime/persistence/Journal.ts"
import { Transport } from "../runtime/transport/Transport.ts"
import * as Settings from "./Settings.ts"
import type { Options } from "./State.ts"

/** The "MB" of `--max-memory-mb`, as in Node's own flags. */
export const mebibyte = 1024 * 1024

/**
 * Two parts of V8's heap limit are not available for values: the young generation, and the memory that an empty node
 * uses.
 */
const youngGenerationBytes = 48 * mebibyte
const baselineBytes = 32 * mebibyte

/**
 * The part of Node's `process` that is used here. It is declared here because a browser has neither `process` nor
 * Node's types.
 */
interface Host {
  readonly env: Readonly<Record<string, string | undefined>>
  readonly execArgv: ReadonlyArray<string>
  readonly getBuiltinModule: (name: "node:v8") => {
    readonly getHeapStatistics: () => { readonly heap_size_limit: number }
  }
}

const isNode = (host: Partial<Host> | undefined): host is Host => host?.getBuiltinModule !== undefined

/**
 * The old generation size that `--max-old-space-size` sets. It is read directly, because later versions of V8 add a
 * larger young generation to the heap limit than Node 20 does.
 */
const requestedHeapBytes = ({ env, execArgv }: Host): number => {
  const flags = [...`${env["NODE_OPTIONS"] ?? ""} ${execArgv.join(" ")}`.matchAll(/max[-_]old[-_]space[-_]size=(\d+)/g)]
  return Number(flags.at(-1)?.[1] ?? Infinity) * mebibyte || Infinity
}

/**
 * The default memory limit of a replica: a quarter of the available heap. A node may have two replicas, the set and the
 * map, and writes from peers may take each to 1.5 times its limit. That leaves a quarter for messages, reads and the
 * garbage collector. In a browser there is no limit.
 */
const defaultMaxHeapBytes = (): number => {
  const host: Partial<Host> | undefined = Reflect.get(globalThis, "process")
  return isNode(host) ? limitOf(host) : Infinity
}

const limitOf = memoize((host: Host): number => {
  const { heap_size_limit } = host.getBuiltinModule("node:v8").getHeapStatistics()
  const heapBytes = Math.min(heap_size_limit - youngGenerationBytes, requestedHeapBytes(host))
  return Math.max(2, Math.floor((heapBytes - baselineBytes) / 4 / mebibyte)) * mebibyte
})

/** The options of this node. */
export const read: Effect.Effect<Options> = Effect.gen(function* () {
  const maxMemoryMb = yield* Settings.MaxMemoryMb
  return {
    publishes: yield* Settings.Publish,
    isConfigurable: yield* Settings.Configurable,
    maxHeapBytes: maxMemoryMb === undefined ? defaultMaxHeapBytes() : maxMemoryMb * mebibyte,
    maxMessageBytes: Option.getOrUndefined(yield* Effect.serviceOption(Transport))?.maxBytes ?? Infinity,
    isDurable: (yield* Journal.Journal) !== Journal.none
  }
})
