/**
 * Reads the options that are fixed when a node starts. They come from the context references in Settings.ts, from the
 * node's transport and journal, and from the size of its heap.
 */
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import { current as currentHeapLimit, mebibyte } from "../runtime/environment/HeapLimit.ts"
import * as Placement from "../runtime/setup/Placement.ts"
import * as Journal from "../runtime/persistence/Journal.ts"
import { Transport } from "../runtime/transport/Transport.ts"
import * as Settings from "./Settings.ts"
import type { Options } from "./State.ts"

/**
 * V8's heap limit includes the young generation, which cannot keep values. Unless an option sizes a generation, the
 * young one takes about a tenth of the limit, and at most 96 MB. So this reserve covers it up to a limit of 512 MB. In
 * a larger heap, the rest is small compared with the quarter that stays free.
 */
const youngReserveBytes = 48 * mebibyte

/**
 * The memory that a node needs however few values it has, mostly for the requests in flight. With 32 MB,
 * `npm run bench -- limits` runs a full node out of heap.
 */
const baselineBytes = 96 * mebibyte

/**
 * The default memory limit of a replica: a quarter of the available heap. A node may have two replicas, the set and the
 * map, and writes from peers may take each to 1.5 times its limit. That leaves a quarter for messages, reads and the
 * garbage collector. In a browser there is no limit.
 */
const defaultMaxHeapBytes = (): number => {
  const { oldBytes, totalBytes } = currentHeapLimit()
  const heapBytes = Math.min(totalBytes - youngReserveBytes, oldBytes)
  return Math.max(2, Math.floor((heapBytes - baselineBytes) / 4 / mebibyte)) * mebibyte
}

/** The options of this node. */
export const read: Effect.Effect<Options> = Effect.gen(function* () {
  const maxMemoryMb = yield* Settings.MaxMemoryMb
  const journal = yield* Placement.bindLate(Journal.Journal)
  return {
    publishes: yield* Settings.Publish,
    isConfigurable: yield* Settings.Configurable,
    maxHeapBytes: maxMemoryMb === undefined ? defaultMaxHeapBytes() : maxMemoryMb * mebibyte,
    maxMessageBytes: Option.getOrUndefined(yield* Effect.serviceOption(Transport))?.maxBytes ?? Infinity,
    // A journal that is merged beside the parts is known only when all layers are built.
    get isDurable() {
      return journal() !== Journal.none
    }
  }
})
