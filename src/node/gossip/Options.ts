/**
 * What is fixed when a node starts, read from its references, its transport and the size of its heap.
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
 * What is not available for values: V8's young generation, which its heap limit includes, and an empty node's baseline.
 */
const youngGenerationBytes = 48 * mebibyte
const baselineBytes = 32 * mebibyte

/** The part of Node's `process` that is used here. A browser has neither it nor its types. */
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
 * The default limit of a replica: a quarter of the heap, because a node may have two. Peers' writes may add half as much again, and the rest is for messages,
 * reads and the garbage collector. There is no limit in a browser.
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
