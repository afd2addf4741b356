/**
 * An analytic forecast of the message cost and the stable latencies of given settings in a cluster, without a
 * simulation.
 *
 * It holds for nodes that use meetings and no eager forwarding, under Maelstrom's clients, network and metrics. Its
 * figures are means over runs. docs/gossip/PLAN.md explains the formulas.
 */
import * as Attendance from "./Attendance.ts"
import * as Latency from "./Latency.ts"
import * as Schedule from "../../node/gossip/primitives/Schedule.ts"
import * as Backoff from "../../node/gossip/data/Backoff.ts"
import type { SettingsShape } from "../../node/gossip/Settings.ts"
import * as Staleness from "./Staleness.ts"

/** The expected figures of a run. Times in ms. */
export interface Forecast extends Staleness.Staleness {
  /** Messages between nodes per scheduled request, including those of the quiet period after the last request. */
  readonly messages: number
  /** How long a host waits for its guests. */
  readonly wait: number
  /** How many guests' messages a host receives in a meeting. The host itself sends one message to each other node. */
  readonly guests: number
  /** The extra delay of a value whose hosts are all down. */
  readonly delayIfDown: number
}

/** Maelstrom's quiet period before the final reads. It is also the simulator's default. */
export const quietMs = 10_000

/** The number of samples that approximate the distribution of gaps between meetings. */
const gapCount = 16

/**
 * How many anti-entropy comparisons a node starts during `ms` without new values. For each comparison that the node
 * starts, it also receives one from a peer, and both advance the node's backoff. So the interval doubles from one of
 * the node's own comparisons to the next.
 */
const comparisons = (ms: number, interval: number): number => {
  const intervals = ms / interval
  if (intervals <= 1) return 0
  return intervals <= Backoff.maxFactor
    ? Math.log2(intervals)
    : Math.log2(Backoff.maxFactor) + intervals / Backoff.maxFactor - 1
}

/**
 * The expected number of times that an event happens in a run, if it happens at most once per meeting.
 * `probability(ms)` is the probability of the event if `ms` have passed before the meeting. A run starts and ends
 * between two meetings, so its first and last intervals are shorter than `meetingMs`.
 */
const expectedCount = (runMs: number, meetingMs: number, probability: (ms: number) => number): number =>
  (runMs / meetingMs - 1) * probability(meetingMs) +
  2 * Latency.mean(Latency.midpoints(gapCount).map((part) => probability(part * meetingMs)))

/** The expected number of messages between nodes in a run. */
const expectedMessages = (
  cluster: Attendance.Cluster,
  settings: SettingsShape,
  meeting: Attendance.Attendance
): number => {
  const { node_count, rate, time_limit } = cluster
  const { hosts, meeting_ms, message_values, repair_interval_ms } = settings
  const { guestShare, freshShare, latency, secondListProbability, earlyWaitsMs, secondListShare, waitMs } = meeting
  const meetingProbability = (ms: number) => 1 - Attendance.probabilityOfNone((ms * rate) / 1000)
  const meetings = expectedCount(time_limit, meeting_ms, meetingProbability)
  const arrivals =
    expectedCount(time_limit, meeting_ms, (ms) => Attendance.freshShareIn(cluster, ms)) * (guestShare / freshShare)
  // A host without values of its own sends no list if the lists of other hosts reach it before any guest does.
  const never = hosts > 1 ? (1 - guestShare) * Latency.expected(latency, (ms) => latency.survival(waitMs + ms)) : 0
  const batches = Math.ceil(((rate / 2) * meeting_ms) / 1000 / message_values)
  const atStart = earlyWaitsMs.reduce((sum, ms) => sum + secondListProbability(ms), 0)
  const lists = (meetings * (1 + secondListShare - never) + atStart) * batches
  const interval = Math.max(repair_interval_ms, Schedule.meetingsPerComparison * meeting_ms)
  const skipped = 1 - meetingProbability(meeting_ms)
  const gap = (share: number) => meeting_ms * Math.ceil(Math.log(1 - share) / Math.log(skipped))
  const between = Latency.mean(
    Latency.midpoints(gapCount).map((share) => comparisons(Math.min(gap(share), time_limit), interval))
  )
  const after = comparisons(quietMs - meeting_ms / 2 - waitMs, interval)
  const compared = repair_interval_ms === 0 ? 0 : node_count * (meetings * between + after)
  return hosts * (node_count - 1) * (arrivals + lists) + compared
}

/** Forecasts a run with these settings: meetings every `meeting_ms`, and no eager forwarding. */
export const of = (cluster: Attendance.Cluster, settings: SettingsShape): Forecast => {
  const { node_count, rate, time_limit } = cluster
  const meeting = Attendance.of(cluster, settings)
  // Maelstrom counts the final read of each node as a request.
  const requests = (rate * time_limit) / 1000 + node_count
  return {
    ...Staleness.of(cluster, settings, meeting),
    messages: expectedMessages(cluster, settings, meeting) / requests,
    wait: meeting.waitMs,
    guests: (node_count - 1) * meeting.guestShare,
    delayIfDown: meeting.resendMs
  }
}
