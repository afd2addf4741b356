/**
 * Refuses a run of `spread` that would not fit into memory, before anything is built.
 *
 * The nodes and the graph are typed arrays, which lie outside V8's heap. The heap holds the outcomes of the values, the
 * messages in flight, and the names for a user's `Peers` or policy.
 */
import * as Effect from "effect/Effect"
import * as Num from "effect/Number"
import * as HeapLimit from "../../node/runtime/environment/HeapLimit.ts"
import { number, plural, size } from "../../node/text/Words.ts"
import { maxLatency } from "../history/Zones.ts"
import type { InvalidOptions } from "../world/ClusterError.ts"
import { maxActiveRounds, type Resolved } from "./Resolved.ts"
import type { Provided } from "./Provided.ts"
import { refuse } from "./Validation.ts"

/** A run that is about to start. */
export interface Run {
  readonly options: Resolved
  readonly provided: Provided
}

/** A graph of this size takes 2 GB. */
const maxNeighbours = 500_000_000

/** Bytes of the heap, measured with `--max-old-space-size`. */
const bytesPer = {
  thread: 16 * 2 ** 20,
  value: 400,
  /** A message in flight, and the queue's extra bytes for each distinct arrival time. */
  message: 16,
  queueBucket: 122,
  /** A peer in the lists of one choice. */
  chosenPeer: 40,
  /** With a user's `Peers` or policy, and what a `Peers` adds on a graph. */
  namedNode: 150,
  nodeOnGraph: 440,
  neighbour: 40
}

const countNeighbours = ({ degree, node_count, topology }: Resolved): number => {
  if (topology === "total") return 0
  if (typeof topology !== "string") return Num.sumAll(Object.values(topology).map(({ length }) => length))
  return node_count * Math.min(node_count - 1, topology === "random" ? degree : topology === "grid" ? 4 : 2)
}

/** K, but at most a node's mean number of peers. A user's `Peers` may ignore the graph. */
const effectiveFanoutOf = ({ options, provided }: Run): number => {
  const { fanout, node_count, topology } = options
  const isOnGraph = topology !== "total" && provided.peers?.hosts === undefined
  const peerCount = isOnGraph ? countNeighbours(options) / node_count : node_count - 1
  return fanout === "all" ? peerCount : Math.min(fanout, peerCount)
}

/**
 * With equal latencies, only a node's first message is queued. Otherwise, each message that overtakes all earlier ones
 * is queued too, and among m messages those are about ln m. The constants are fitted to measurements.
 */
const estimateQueueBytes = (run: Run): number => {
  const { latency_dist, mode, node_count, round_ms, rounds = maxActiveRounds, zones } = run.options
  if (latency_dist === "constant") return node_count * bytesPer.message * (zones === undefined ? 1 : 2)
  const latencyMs = maxLatency(run.options)
  // The quickest of many messages ends the race, so its rounds grow only with the root of the latency.
  const racingRounds = mode === "forward" ? 1 : Math.min(rounds, 1 + Math.sqrt(latencyMs / round_ms))
  const queuedPerNode = Math.max(1, Math.log(effectiveFanoutOf(run) * racingRounds) - 0.5)
  // Few messages share their ms if the latencies are many ms apart.
  const loneShare = Math.min(1, latencyMs / 1000)
  return node_count * queuedPerNode * (bytesPer.message + loneShare * bytesPer.queueBucket)
}

/** A policy's headers, and the state of a user's own `Peers`, are not counted. */
const estimateNameBytes = ({ options, provided: { peers, policy } }: Run): number => {
  if (peers === undefined && policy === undefined) return 0
  return peers === undefined || options.topology === "total"
    ? bytesPer.namedNode * options.node_count
    : bytesPer.nodeOnGraph * options.node_count + bytesPer.neighbour * countNeighbours(options)
}

const estimateClusterBytes = (run: Run): number =>
  estimateQueueBytes(run) + bytesPer.chosenPeer * effectiveFanoutOf(run) + estimateNameBytes(run)

/** What {@link check} needs to know besides the runs. */
export interface Options {
  /** How many runs hold their outcomes in memory at once. */
  readonly concurrentRunCount: number
  /** Default: the limit of this thread. */
  readonly heapBytes?: number
}

/** Fails if a graph is too large, or if the largest cluster and the values that are kept exceed the heap. */
export const check: (runs: ReadonlyArray<Run>, options: Options) => Effect.Effect<void, InvalidOptions> =
  Effect.fnUntraced(function* (runs, { heapBytes = HeapLimit.current().oldBytes, concurrentRunCount }) {
    const [largest] = runs.toSorted((a, b) => estimateClusterBytes(b) - estimateClusterBytes(a))
    const neighbourCount = runs.reduce((most, { options }) => Math.max(most, countNeighbours(options)), 0)
    if (neighbourCount > maxNeighbours) {
      return yield* refuse(
        "node_count",
        `the nodes would have ${number(neighbourCount)} neighbours in all, but the limit is ${number(maxNeighbours)}; ` +
          "use fewer nodes, or a lower degree"
      )
    }
    if (largest === undefined) return
    const valueCounts = runs.map(({ options }) => options.values).toSorted((a, b) => b - a)
    const keptValues = Num.sumAll(valueCounts.slice(0, concurrentRunCount))
    const valueBytes = bytesPer.value * keptValues
    const neededBytes = Math.ceil(bytesPer.thread + valueBytes + estimateClusterBytes(largest))
    if (neededBytes <= heapBytes) return
    const enoughMebibytes = Math.ceil((1.5 * neededBytes) / 2 ** 20)
    const nodes = plural(largest.options.node_count, "node", "nodes")
    const variantCount = Math.min(concurrentRunCount, runs.length)
    const values = plural(keptValues, "value", "values") + (variantCount > 1 ? ` of ${variantCount} variants` : "")
    return yield* refuse(
      valueBytes > neededBytes / 2 ? "values" : "node_count",
      `${nodes} and ${values} need about ${size(neededBytes)}, but the heap limit is ${size(heapBytes)}; lower the ` +
        `nodes, the values or the fanout, or raise the limit, as in ` +
        `NODE_OPTIONS=--max-old-space-size=${enoughMebibytes}`
    )
  })
