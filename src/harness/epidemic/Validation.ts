/**
 * Checks the options of `spread`, and that its cluster fits the heap, before anything is built.
 */
import * as Effect from "effect/Effect"
import * as Record from "effect/Record"
import * as Schema from "effect/Schema"
import type { Topology } from "../../node/gossip/Peers.ts"
import * as Issue from "../../node/protocol/Issue.ts"
import * as HeapLimit from "../../node/runtime/environment/HeapLimit.ts"
import * as Range from "../../node/text/Range.ts"
import { oneLine } from "../../node/text/Untrusted.ts"
import { plural, size } from "../../node/text/Words.ts"
import { validateZones } from "../drivers/Validation.ts"
import { maxLatency } from "../history/Zones.ts"
import { InvalidOptions } from "../world/ClusterError.ts"
import { distributions } from "../world/network/Latency.ts"
import { defaults, type Options, ranges, type Resolved, topologies } from "./Options.ts"

const OwnGraph = Schema.Record(Schema.String, Schema.Array(Schema.String))

const decode = Schema.decodeUnknownEffect(
  Schema.Struct({
    ...Record.map(ranges, (range) => Schema.optionalKey(Range.schema(range))),
    latency_dist: Schema.optionalKey(Schema.Literals(distributions)),
    topology: Schema.optionalKey(Schema.Union([Schema.Literals(topologies), OwnGraph]))
  }),
  { onExcessProperty: "error" }
)

const refuse = (name: keyof Options, text: string): InvalidOptions =>
  new InvalidOptions({ message: `${name}: ${text}` })

/** Why `degree` is refused if no graph is random. */
export const degreeNeedsRandom = "is only for the topology random; choose that topology, or leave out the degree"

/** Checks the user's own graph, and returns its number of nodes. */
const countNodes = Effect.fnUntraced(function* (graph: Topology, givenCount: number | undefined) {
  const names = Object.keys(graph)
  if (names.length === 0) return yield* refuse("topology", 'has no node; write it as in { a: ["b"], b: ["a"] }')
  if (givenCount !== undefined && givenCount !== names.length) {
    return yield* refuse("node_count", `is ${givenCount}, but the topology has ${names.length} nodes; leave it out`)
  }
  for (const name of names) {
    const unknown = graph[name]?.find((neighbour) => !Object.hasOwn(graph, neighbour))
    if (unknown === undefined) continue
    const [node, neighbour] = [oneLine(name), oneLine(unknown)]
    return yield* refuse("topology", `${neighbour}, a neighbour of ${node}, is not a node; add it as a key`)
  }
  return names.length
})

/** Bytes of the heap, measured with `--max-old-space-size`. */
const bytesPer = { thread: 16 * 2 ** 20, node: 70, nodeOnGraph: 440, neighbour: 40, queuedNode: 300, value: 300 }

const countNeighbours = ({ degree, node_count, topology }: Resolved): number => {
  if (typeof topology !== "string") return Object.values(topology).reduce((sum, { length }) => sum + length, 0)
  return node_count * Math.min(node_count - 1, topology === "random" ? degree : topology === "grid" ? 4 : 2)
}

/** Messages that are due in the same ms share an entry of the queue. Few do if random latencies exceed a second. */
const entriesPerQueuedNode = (options: Resolved): number =>
  options.latency_dist === "constant" ? 0 : Math.min(1, maxLatency(options) / 1000)

/** About how much of the heap a run needs. A policy's headers, and the state of your own `Peers`, are not counted. */
const estimateBytes = (options: Resolved): number =>
  bytesPer.thread +
  bytesPer.value * options.values +
  bytesPer.queuedNode * options.node_count * entriesPerQueuedNode(options) +
  (options.topology === "total"
    ? bytesPer.node * options.node_count
    : bytesPer.nodeOnGraph * options.node_count + bytesPer.neighbour * countNeighbours(options))

/** Fills in the defaults. Fails if an option is invalid, with a message that begins with its name. */
export const resolve = Effect.fnUntraced(function* (options: Options, heapBytes = HeapLimit.current().oldBytes) {
  const given: Options = yield* Effect.mapError(
    decode(Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined))),
    ({ issue }) => new InvalidOptions({ message: Issue.format(issue) })
  )
  const { dead, degree, node_count, topology } = { ...defaults, ...given }
  if (dead === 1) return yield* refuse("dead", "must be below 1, because a value begins at a live node")
  if (degree % 2 === 1) {
    return yield* refuse("degree", `is ${degree}; it must be even, because each node links to half that many others`)
  }
  if (given.degree !== undefined && topology !== "random") return yield* refuse("degree", degreeNeedsRandom)
  yield* validateZones(given)
  const resolved: Resolved = {
    ...defaults,
    ...given,
    node_count: typeof topology === "string" ? node_count : yield* countNodes(topology, given.node_count)
  }
  const neededBytes = estimateBytes(resolved)
  if (neededBytes <= heapBytes) return resolved
  const enoughMebibytes = Math.ceil((1.5 * neededBytes) / 2 ** 20)
  const run = `${plural(resolved.node_count, "node", "nodes")} and ${plural(resolved.values, "value", "values")}`
  const isMostlyValues = bytesPer.value * resolved.values > neededBytes / 2
  return yield* refuse(
    isMostlyValues ? "values" : "node_count",
    `${run} need about ${size(neededBytes)}, but the heap limit is ${size(heapBytes)}; use fewer nodes, links or ` +
      `values, or raise the limit, as in NODE_OPTIONS=--max-old-space-size=${enoughMebibytes}`
  )
})
