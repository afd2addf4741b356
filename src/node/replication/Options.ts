/**
 * Reads the options that are fixed when a node starts. They come from the context references below, from the
 * node's transport and journal, and from the size of its heap.
 */
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import { current as currentHeapLimit, mebibyte } from "../runtime/environment/HeapLimit.ts"
import * as Placement from "../runtime/setup/Placement.ts"
import * as Journal from "../runtime/persistence/Journal.ts"
import { Transport } from "../runtime/transport/Transport.ts"
import * as Range from "../text/Range.ts"
import type { Options } from "./State.ts"

/**
 * Whether a node publishes its clients' values to all nodes in one message, if its transport can do that. Otherwise the
 * node forwards them to `fanout` random peers. Default: false, but true in a `Gossip.layer` to which you have provided
 * no `Settings`, `Peers` or `Forwarding`.
 *
 * @category references
 * @since 0.3.0
 */
export const Publish = Context.Reference<boolean>("maelstrom-gossip/gossip/Settings/Publish", {
  defaultValue: () => false
})

/**
 * How many MB of the heap a node's set may take. The node's map, if it has one, may take as much again. The node
 * refuses a client's write that would exceed this limit. Default: about a quarter of the heap.
 *
 * @category references
 * @since 0.3.0
 */
export const MaxMemoryMb = Context.Reference<number | undefined>("maelstrom-gossip/gossip/Settings/MaxMemoryMb", {
  defaultValue: () => undefined
})

/**
 * The valid range of {@link MaxMemoryMb}.
 *
 * @category constants
 * @since 0.3.0
 */
export const maxMemoryRange = Range.integer(1, 1_000_000)

/**
 * Whether a node accepts `configure` messages. Default: true.
 *
 * @category references
 * @since 0.3.0
 */
export const Configurable = Context.Reference<boolean>("maelstrom-gossip/gossip/Settings/Configurable", {
  defaultValue: () => true
})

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
  const maxMemoryMb = yield* MaxMemoryMb
  const journal = yield* Placement.bindLate(Journal.Journal)
  return {
    publishes: yield* Publish,
    isConfigurable: yield* Configurable,
    maxHeapBytes: maxMemoryMb === undefined ? defaultMaxHeapBytes() : maxMemoryMb * mebibyte,
    maxMessageBytes: Option.getOrUndefined(yield* Effect.serviceOption(Transport))?.maxBytes ?? Infinity,
    // A journal that is merged beside the parts is known only when all layers are built.
    get isDurable() {
      return journal() !== Journal.none
    }
  }
})
