/**
 * The metrics of the set, the map and the process.
 *
 * Most are read from the node's state at each scrape. The others are derived from how a step has changed it, so that
 * the steps themselves need not count.
 */
import type * as Context from "effect/Context"
import * as Clock from "effect/Clock"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import * as Metric from "effect/Metric"
import * as Ref from "effect/Ref"
import type { Observer } from "../../node/runtime/step/Observer.ts"
import { Self } from "../../node/runtime/loop/Self.ts"
import { NodeState, readiness, type State as Node } from "../../node/runtime/step/State.ts"
import { neverHosted } from "../../node/gossip/State.ts"
import type { State } from "../../node/replication/State.ts"
import { lagMs, mapIn, setIn, unconfirmedCount } from "../../node/api/Replicas.ts"
import { isCurrent } from "../../node/runtime/cluster/Readiness.ts"
import { asTable, type Table } from "../map/data/Table.ts"
import { repairsSent } from "../../node/gossip/primitives/Ingest.ts"

/** Reads a metric. `nowMs` is the node's monotonic time, and `wallMs` that of its wall clock. */
type Read = (state: State, node: Node, nowMs: number, wallMs: number) => number

/** A metric that is read from the state of the protocol at each scrape. */
type Reading = readonly [name: string, description: string, read: Read]

const gauges: ReadonlyArray<Reading> = [
  ["gossip_values", "Values that the node knows", ({ gossip }) => gossip.store.size],
  ["gossip_unconfirmed_values", "Writes that may not have reached another node", (_, node) => unconfirmedCount(node)],
  [
    "gossip_lag_seconds",
    "For how long the oldest of these has been unconfirmed",
    (_, node, nowMs) => lagMs(node, nowMs) / 1000
  ],
  ["gossip_nodes", "Nodes of the cluster, as far as this one knows", (_, { identity }) => identity?.nodes.length ?? 0],
  ["gossip_connected", "1 if the node has a connection to NATS", ({ link }) => Number(link?.isConnected === true)],
  [
    "gossip_current",
    "1 if the node has caught up with its cluster and hears its peers",
    (_, node, nowMs, wallMs) => Number(isCurrent(readiness(node, nowMs, wallMs)))
  ],
  ["gossip_memory_bytes", "Heap that the values take", ({ gossip }) => gossip.store.heapBytes],
  ["gossip_memory_limit_bytes", "Beyond this, clients' values are refused", ({ options }) => options.maxHeapBytes]
]

const counters: ReadonlyArray<Reading> = [
  ["broadcasts_received", "Values from clients, duplicates included", ({ gossip }) => gossip.statistics.broadcasts],
  ["gossip_messages_sent", "Messages sent to spread values", ({ gossip }) => gossip.statistics.gossipSent]
]

/** The gossip rounds (meetings) that this node has coordinated. */
export const meetings = Metric.counter("gossip_meetings_hosted", {
  description: "Meetings that this node has hosted",
  incremental: true
})

/** How long after the start of a gossip round the peers' messages reached this node, its coordinator. */
export const lateness = Metric.histogram("gossip_meeting_lateness_seconds", {
  description: "How long after the start of a meeting its guests arrived at this node",
  boundaries: [0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5]
})

const lastHosted = (node: Node) => setIn(node)?.gossip.meetings.hosted ?? neverHosted

/** Makes the observer that counts what steps have done, in the metrics of this context. */
export const observe =
  (context: Context.Context<never>): Observer =>
  (before, { messages }, after) => {
    const last = lastHosted(before)
    const hosted = lastHosted(after)
    if (hosted !== last && hosted !== neverHosted) {
      const isAnother = hosted.beginMs !== last.beginMs
      if (isAnother) meetings.updateUnsafe(1, context)
      // Late messages are appended to a round that was already counted, so record only the new samples.
      for (const latenessMs of hosted.latenessesMs.slice(isAnother ? 0 : last.latenessesMs.length)) {
        lateness.updateUnsafe(Math.max(0, latenessMs) / 1000, context)
      }
    }
    for (const { body } of messages) {
      const isRepair = body.type === "gossip_repair" && Array.isArray(body["messages"]) && body["messages"].length > 0
      if (isRepair) repairsSent.updateUnsafe(1, context)
    }
  }

/** Registers a metric whose state `get` reads at each scrape, for as long as the scope is open. */
const registerReader = Effect.fnUntraced(function* <S>(metric: Metric.Metric<number, S>, get: () => S) {
  const context = yield* Effect.context<never>()
  const { remove } = Metric.registerUnsafe(metric, context, { get, update: constVoid, modify: constVoid })
  yield* Effect.addFinalizer(() => Effect.sync(remove))
})

/** Registers metrics of the replica whose state `stateOf` finds, for as long as the scope is open. */
const registerReadings = Effect.fnUntraced(function* (
  stateOf: (node: Node) => State | undefined,
  readings: Readonly<Record<"gauges" | "counters", ReadonlyArray<Reading>>>
) {
  const ref = yield* NodeState
  const clock = yield* Clock.Clock
  let nowMs: (() => number) | undefined
  yield* Effect.forkScoped(Effect.map(Deferred.await((yield* Self).awake), (running) => (nowMs = running.nowMs)))
  const scrape = (read: Read): number => {
    const node = Ref.getUnsafe(ref)
    const state = stateOf(node)
    return state === undefined ? 0 : read(state, node, nowMs?.() ?? node.time, clock.currentTimeMillisUnsafe())
  }
  for (const [name, description, read] of readings.gauges)
    yield* registerReader(Metric.gauge(name, { description }), () => ({ value: scrape(read) }))
  for (const [name, description, read] of readings.counters)
    yield* registerReader(Metric.counter(name, { description }), () => ({ count: scrape(read), incremental: true }))
})

const ofTable = (
  ...all: ReadonlyArray<readonly [name: string, description: string, read: (table: Table) => number]>
): ReadonlyArray<Reading> =>
  all.map(([name, description, read]) => [name, description, ({ gossip }) => read(asTable(gossip.store))])

const registerMap = registerReadings(mapIn, {
  gauges: ofTable(
    ["gossip_map_keys", "Keys that the map shows", ({ size }) => size],
    ["gossip_map_conflicts", "Keys with concurrent versions", ({ keys }) => keys.counts.conflicts],
    [
      "gossip_map_gone_ranges",
      "Ranges of replaced and removed versions; one stays for each process that wrote",
      ({ dots }) => dots.rangeCount
    ],
    ["gossip_map_memory_bytes", "Heap that the map takes", ({ heapBytes }) => heapBytes]
  ),
  counters: ofTable(["gossip_map_expiries", "Keys that have expired", ({ keys }) => keys.counts.expiries])
})

const registerMemory = registerReader(
  Metric.gauge("process_resident_memory_bytes", { description: "Resident memory of the process, in bytes" }),
  // oxlint-disable-next-line no-restricted-globals -- Effect has no service for this
  () => ({ value: process.memoryUsage.rss() })
)

/** Registers the metrics of the set, the map and the process, for as long as the scope is open. */
export const register = Effect.all([registerReadings(setIn, { gauges, counters }), registerMap, registerMemory])
