/**
 * Estimates a lower bound on the memory of a simulation, so that one that cannot fit is refused up front instead of
 * dying midway.
 *
 * A run keeps every request and message until it is checked, and every gossiping node keeps every value. Faults change
 * that little. Temporary allocations are not counted.
 */
import * as Effect from "effect/Effect"
import type * as Settings from "../../node/gossip/Settings.ts"
import type * as Scenario from "../../harness/drivers/Scenario.ts"
import * as HeapLimit from "../../node/runtime/environment/HeapLimit.ts"
import { number, size } from "../../node/text/Words.ts"
import { usage, type UsageError } from "../Process.ts"
import * as Zones from "../../harness/history/Zones.ts"

/** Bytes per item, measured in broadcast runs with 5 to 2,000 nodes. */
const bytesPer = { node: 60_000, request: 1000, message: 350, valueAtNode: 15 }

type Forwarding = Pick<Settings.SettingsShape, "fanout" | "meeting_ms">

/**
 * The number of messages that forward one value: half the node count, or fewer if the next meeting (gossip round) comes
 * first. Meetings are not counted, because they batch many values.
 */
const forwardsPerValue = ({ fanout, meeting_ms }: Forwarding, nodes: number, latency: number): number => {
  if (fanout === 0) return 0
  if (meeting_ms === 0 || latency === 0) return nodes / 2
  const hops = 1 + meeting_ms / 2 / latency
  return Math.min(nodes / 2, fanout ** hops)
}

/** A lower bound on the bytes that a run needs. `settings` is undefined if the nodes do not gossip. */
export const estimateBytes = (
  scenario: Zones.Latencies & Pick<Scenario.Scenario, "node_count" | "rate" | "time_limit">,
  settings: Forwarding | undefined
): number => {
  const { node_count, rate, time_limit } = scenario
  // The slowest link allows the fewest hops, so the estimate stays a lower bound.
  const latency = Zones.maxLatency(scenario)
  const workloadRequests = (rate * time_limit) / 1000
  const requests = workloadRequests + node_count
  const values = settings === undefined ? 0 : workloadRequests / 2
  const forwarded = settings === undefined ? 0 : values * forwardsPerValue(settings, node_count, latency)
  return (
    bytesPer.node * node_count +
    bytesPer.request * requests +
    bytesPer.message * (2 * requests + forwarded) +
    bytesPer.valueAtNode * values * node_count
  )
}

/**
 * Fails if the heap limit of Node.js is too low for the run. The limit includes the young generation: the estimate is
 * too high if forwarding dies out early, so a tighter limit would refuse runs that fit. If a run passes this check and
 * still fills the heap, `Threads.ts` gives the advice.
 */
export const ensureEnough = (
  scenario: Parameters<typeof estimateBytes>[0],
  settings: Parameters<typeof estimateBytes>[1],
  limitBytes = HeapLimit.current().totalBytes
): Effect.Effect<void, UsageError> => {
  const neededBytes = estimateBytes(scenario, settings)
  if (neededBytes <= limitBytes) return Effect.void
  const { node_count, rate, time_limit } = scenario
  const message =
    `${number((rate * time_limit) / 1000)} requests to ${number(node_count)} nodes take at least ${size(neededBytes)} of memory, and ` +
    `Node.js has ${size(limitBytes)}; lower --time-limit, --rate or --node-count, or give it more, as in ` +
    `NODE_OPTIONS=--max-old-space-size=${Math.ceil((1.5 * neededBytes) / 2 ** 20)}`
  return Effect.fail(usage(message))
}
