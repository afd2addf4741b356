/**
 * How much memory a simulation takes at least. One for which there is not enough is refused before it starts, not ended in the midst.
 *
 * A run keeps every request and every message until it is judged, and every node that gossips keeps every value. Faults change that
 * little, and what is needed on the way is not counted.
 */
import { getHeapStatistics } from "node:v8"
import * as Effect from "effect/Effect"
import type * as Settings from "../../gossip/Settings.ts"
import type * as Scenario from "../../harness/drivers/Scenario.ts"
import { number, size } from "../../text/Words.ts"
import { UsageError } from "../Process.ts"

/** What each takes, in bytes, measured in runs of the workload broadcast with 5 to 2,000 nodes. */
const bytes = { node: 60_000, request: 1000, message: 350, valueAtNode: 15 }

type Forwarding = Pick<Settings.SettingsShape, "fanout" | "meeting_ms">

/** How many messages forward a value: half as many as there are nodes, unless its meeting begins first. Meetings tell many values at once. */
const forwards = ({ fanout, meeting_ms }: Forwarding, nodes: number, latency: number): number => {
  if (fanout === 0) return 0
  if (meeting_ms === 0 || latency === 0) return nodes / 2
  const hops = 1 + meeting_ms / 2 / latency
  return Math.min(nodes / 2, fanout ** hops)
}

/** How many bytes a run takes at least, on nodes with these settings of gossip; undefined if they do not gossip. */
export const needed = (
  { latency, node_count, rate, time_limit }: Pick<Scenario.Scenario, "latency" | "node_count" | "rate" | "time_limit">,
  settings: Forwarding | undefined
): number => {
  const made = (rate * time_limit) / 1000
  const requests = made + node_count
  const values = settings === undefined ? 0 : made / 2
  const forwarded = settings === undefined ? 0 : values * forwards(settings, node_count, latency)
  return (
    bytes.node * node_count +
    bytes.request * requests +
    bytes.message * (2 * requests + forwarded) +
    bytes.valueAtNode * values * node_count
  )
}

/** Fails if Node.js has less memory than a run takes. */
export const suffices = (
  scenario: Parameters<typeof needed>[0],
  settings: Parameters<typeof needed>[1],
  limit = getHeapStatistics().heap_size_limit
): Effect.Effect<void, UsageError> => {
  const least = needed(scenario, settings)
  if (least <= limit) return Effect.void
  const { node_count, rate, time_limit } = scenario
  const message =
    `${number((rate * time_limit) / 1000)} requests to ${number(node_count)} nodes take at least ${size(least)} of memory, and ` +
    `Node.js has ${size(limit)}; lower --time-limit, --rate or --node-count, or give it more, as in ` +
    `NODE_OPTIONS=--max-old-space-size=${Math.ceil((1.5 * least) / 2 ** 20)}`
  return Effect.fail(new UsageError({ message }))
}
