/**
 * A mean-value model of a meeting (a gossip round): how many nodes attend as guests, how long the host (its
 * coordinator) waits, and how many guests are late.
 *
 * A guest is a node that sends its new values to the host. After its wait, the host sends all values to all nodes, in a
 * message called the list. The model's inputs are the meeting interval, the request rate and the latency distribution.
 * Every forecast is derived from this model.
 */
import * as Latency from "./Latency.ts"
import type { SettingsShape } from "../../node/gossip/Settings.ts"
import * as Wait from "../../node/gossip/data/Wait.ts"
import * as Waits from "./Waits.ts"

/** A cluster and its clients, as Maelstrom runs them. The fields are those of a scenario. Times in ms. */
export interface Cluster {
  /** How many nodes there are, at least 2. */
  readonly node_count: number
  /** Requests per second over all clients, half broadcasts and half reads. They go to the nodes round-robin. */
  readonly rate: number
  /** The mean latency between nodes. */
  readonly latency: number
  readonly latency_dist: Latency.Kind
  /** How long clients send requests. */
  readonly time_limit: number
}

/** The average meeting. Times in ms. */
export interface Attendance {
  readonly latency: Latency.Latency
  /** The share of nodes that get a broadcast between two meetings. */
  readonly freshShare: number
  /**
   * The share of nodes that attend: nodes with a new broadcast, and nodes that resend values which no list has carried
   * yet.
   */
  readonly guestShare: number
  /** How long a host waits. */
  readonly waitMs: number
  /**
   * The waits of a run's first meetings, in order, while they are still too short because the latencies are unknown.
   */
  readonly earlyWaitsMs: ReadonlyArray<number>
  /** How long after a meeting a node resends its values if no list has carried them. */
  readonly resendMs: number
  /** The probability that a host sends a second list, given its wait. */
  readonly secondListProbability: (waitMs: number) => number
  /** The share of meetings with a second list. */
  readonly secondListShare: number
  /** The share of messages that take longer than a host waits. */
  readonly slow: number
  /** The share of guests that reach one host after it has sent its list. */
  readonly late: number
  /** The share of guests that are too late for all hosts. */
  readonly lost: number
  /**
   * Like `lost`, but for a run's second meeting, whose hosts know only what the hosts of the first meeting have
   * measured.
   */
  readonly lostAtStart: number
  /**
   * The share of guests that reach no host in time: they are late, or a late first guest blocks the inbox ahead of
   * them.
   */
  readonly held: number
  /** The share of guests whose values are not in the list that is sent first, but in that of another host. */
  readonly overtaken: number
}

/**
 * The probability that none of `requests` consecutive requests is a broadcast (or, equally, a read). `requests` may be
 * fractional.
 */
export const probabilityOfNone = (requests: number): number => {
  if (requests <= 0) return 1
  const integer = Math.floor(requests)
  return 0.5 ** integer * (1 - (requests - integer) / 2)
}

/** How many requests a node gets in `ms`. */
export const requestsPerNode = ({ node_count, rate }: Cluster, ms: number): number => (ms * rate) / 1000 / node_count

/** The share of nodes that get a broadcast within `ms`. */
export const freshShareIn = (cluster: Cluster, ms: number): number =>
  1 - probabilityOfNone(requestsPerNode(cluster, ms))

/**
 * The share of guests that are the first to arrive at their meeting. Any other guest arrives behind a first guest,
 * which has opened the meeting even if it was late.
 */
const firstShare = (guests: number): number => (guests === 0 ? 1 : -Math.expm1(-guests) / guests)

/**
 * One step of the fixed-point iteration: the average meeting, given the share of nodes that attended the previous ones.
 */
const iterate = (cluster: Cluster, { attendance, hosts, meeting_ms }: SettingsShape, before: number): Attendance => {
  const { node_count, time_limit } = cluster
  const freshShare = freshShareIn(cluster, meeting_ms)
  const guests = (node_count - 1) * before
  const networkLatency = Latency.of(cluster.latency_dist, cluster.latency)
  // Add the delay of nodes that write one after another. With varying latencies, a host's inbox is waiting for its
  // first message while the others are still being written, which hides half of that delay.
  const latency = Latency.delayed(
    networkLatency,
    Waits.scatterDelayMs(guests) / (Latency.isConstant(networkLatency) ? 2 : 4)
  )
  const measurements = Waits.measurements(node_count - 1, before, attendance)
  const settled = Waits.stationary(latency, measurements, attendance)
  const expected = (figure: (waitMs: number) => number) =>
    settled.reduce((sum, [waitMs, probability]) => sum + probability * figure(waitMs), 0)
  // With attendance 1, a host sends a second list for late guests. That list always includes the first late guest. Once
  // more guests have been late than on time, the host waits for the remaining guests too. `missesSecond` is the share
  // of the late guests that no second list includes.
  const missesSecond = (late: number) =>
    attendance < 1 ? 1 : Math.min(1, 1 / late - 1) * (1 - firstShare(guests * late))
  // If the first guest is late, it blocks the host's inbox, so all guests are late. The host then sends another list,
  // so these guests do not count as `lost`.
  const lateFor = (waitMs: number, others: number) => {
    const late = latency.survival(waitMs)
    return late * others * (1 - late) * missesSecond(late)
  }
  const notFirst = 1 - firstShare(guests)
  const lost = expected((waitMs) => lateFor(waitMs, notFirst) ** hosts)
  const notInTime = (waitMs: number, sendsList: number) =>
    sendsList * latency.survival(waitMs) + lateFor(waitMs, notFirst)
  const waitMs = expected((each) => each)
  // If all guests are late, a host with values of its own has already sent a list.
  const secondListProbability = (each: number) =>
    attendance < 1 ? latency.survival(each) * before : -Math.expm1(-guests * latency.survival(each))
  const resendMs = meeting_ms * Math.max(1, Math.ceil(Wait.listTimeoutMs(waitMs, attendance) / meeting_ms))
  const isUnanswered = 1 - (1 - expected((each) => latency.survival(resendMs - each))) * (1 - lost)
  // A host carries values that reached it too late to the next meeting.
  const brings = 1 - (1 - freshShare) * (1 - (hosts / node_count) * (1 - (1 - lost) ** guests))
  return {
    latency,
    freshShare,
    guestShare: brings / (1 - (1 - brings) * isUnanswered),
    waitMs,
    // The last two meetings of a run are left out: the run ends before reads can miss the values that are late for
    // those meetings.
    earlyWaitsMs: Waits.earlyWaits(waitMs, hosts).slice(0, Math.max(0, Math.floor(time_limit / meeting_ms) - 1)),
    resendMs,
    slow: expected(latency.survival),
    secondListProbability,
    secondListShare: expected(secondListProbability),
    late: expected((each) => lateFor(each, notFirst)),
    lost,
    lostAtStart: Latency.mean(
      Waits.secondMeetingWaits(latency, measurements, hosts).map((each) => lateFor(each, 1) ** hosts)
    ),
    held: expected((each) => notInTime(each, 1) ** hosts),
    // A host without guests sends no list, unless it has values of its own.
    overtaken: expected((each) => notInTime(each, before) * (1 - notInTime(each, 1) ** (hosts - 1)))
  }
}

/** The average meeting of a cluster with these settings. Attendance and lateness converge within three iterations. */
export const of = (cluster: Cluster, settings: SettingsShape): Attendance => {
  const next = (before: number) => iterate(cluster, settings, before)
  return next(next(next(freshShareIn(cluster, settings.meeting_ms)).guestShare).guestShare)
}
