/**
 * Who comes to a meeting, how long its host waits, and how many guests come too late: means over many meetings.
 *
 * They follow from the time between two meetings, the rate of requests, and the latencies. Everything that is forecast follows
 * from them.
 */
import * as Latency from "./Latency.ts"
import type { SettingsShape } from "../gossip/Settings.ts"
import * as Wait from "../gossip/data/Wait.ts"
import * as Waits from "./Waits.ts"

/** A cluster and its clients, as Maelstrom has them. The fields are those of a scenario. Times in ms. */
export interface Cluster {
  /** How many nodes there are, at least 2. */
  readonly node_count: number
  /** Client requests a second in all, half of them broadcasts and half reads. They go to the nodes in turn. */
  readonly rate: number
  /** The mean latency between nodes. */
  readonly latency: number
  readonly latency_dist: Latency.Kind
  /** How long clients work. */
  readonly time_limit: number
}

/** What an average meeting is like. Times in ms. */
export interface Attendance {
  readonly latency: Latency.Latency
  /** The share of nodes that get a broadcast between two meetings. */
  readonly fresh: number
  /** The share of nodes that come: those, and the nodes that bring values again. */
  readonly comes: number
  /** How long a host waits. */
  readonly wait: number
  /** The waits of the first meetings of a run, in order, as far as they are too short: nobody knows the latencies yet. */
  readonly tooShort: ReadonlyArray<number>
  /** How long after a meeting a node brings its values again, if no list has confirmed them. */
  readonly again: number
  /** The chance that a host sends a second list if it waits so long. */
  readonly tellsTwice: (wait: number) => number
  /** The share of meetings with a second list. */
  readonly twice: number
  /** The share of messages that take longer than a host waits. */
  readonly slow: number
  /** The share of guests that come too late for a host, which has sent its list. */
  readonly late: number
  /** The share of guests that come too late for all hosts. */
  readonly lost: number
  /** The same share at the second meeting, whose hosts know only what the hosts of the first one have measured. */
  readonly lostAtStart: number
  /** The share of guests that are in time for no host: they are late, or the first guest is late and holds them up. */
  readonly held: number
  /** The share of guests whose values are not in the list that is sent first, but in that of another host. */
  readonly overtaken: number
}

/** The chance that none of so many requests in turn is a broadcast, or that none is a read. The number need not be whole. */
export const quiet = (requests: number): number => {
  if (requests <= 0) return 1
  const whole = Math.floor(requests)
  return 0.5 ** whole * (1 - (requests - whole) / 2)
}

/** How many requests a node gets in so many ms. */
export const requestsPerNode = ({ node_count, rate }: Cluster, ms: number): number => (ms * rate) / 1000 / node_count

/** The share of nodes that get a broadcast in so many ms. */
export const freshIn = (cluster: Cluster, ms: number): number => 1 - quiet(requestsPerNode(cluster, ms))

/** The share of the guests that are the first to come to a meeting. All others come to a meeting that is open, however late. */
const first = (guests: number): number => (guests === 0 ? 1 : -Math.expm1(-guests) / guests)

/** The average meeting of a cluster, given the share of nodes that come to the meetings before it. */
const following = (cluster: Cluster, { attendance, hosts, meeting_ms }: SettingsShape, before: number): Attendance => {
  const { node_count, time_limit } = cluster
  const fresh = freshIn(cluster, meeting_ms)
  const guests = (node_count - 1) * before
  const alone = Latency.of(cluster.latency_dist, cluster.latency)
  // Where latencies vary, a host's inbox waits for its first message while others are not yet written, which hides half of that.
  const latency = Latency.delayed(alone, Waits.scattered(guests) / (Latency.isConstant(alone) ? 2 : 4))
  const measures = Waits.measures(node_count - 1, before, attendance)
  const settled = Waits.settled(latency, measures, attendance)
  const expected = (figure: (wait: number) => number) =>
    settled.reduce((sum, [wait, chance]) => sum + chance * figure(wait), 0)
  // A host that waits for everybody sends a second list for those who are late. It is in time for the first of them. Once more have
  // been late than in time, it waits for the rest.
  const missesSecond = (late: number) => (attendance < 1 ? 1 : Math.min(1, 1 / late - 1) * (1 - first(guests * late)))
  // If the first guest is late, all are. The host then sends another list, so none of them is lost.
  const lateFor = (wait: number, others: number) => {
    const late = latency.later(wait)
    return late * others * (1 - late) * missesSecond(late)
  }
  const notFirst = 1 - first(guests)
  const lost = expected((wait) => lateFor(wait, notFirst) ** hosts)
  const notInTime = (wait: number, tells: number) => tells * latency.later(wait) + lateFor(wait, notFirst)
  const wait = expected((each) => each)
  // If all guests are late, a host with values of its own has told everybody already.
  const tellsTwice = (each: number) =>
    attendance < 1 ? latency.later(each) * before : -Math.expm1(-guests * latency.later(each))
  const again = meeting_ms * Math.max(1, Math.ceil(Wait.listTimeoutMs(wait, attendance) / meeting_ms))
  const isUnanswered = 1 - (1 - expected((each) => latency.later(again - each))) * (1 - lost)
  // A host brings values that reached it too late to the next meeting.
  const brings = 1 - (1 - fresh) * (1 - (hosts / node_count) * (1 - (1 - lost) ** guests))
  return {
    latency,
    fresh,
    comes: brings / (1 - (1 - brings) * isUnanswered),
    wait,
    // A run ends before reads can miss what comes late to the last two meetings.
    tooShort: Waits.tooShort(wait, hosts).slice(0, Math.max(0, Math.floor(time_limit / meeting_ms) - 1)),
    again,
    slow: expected(latency.later),
    tellsTwice,
    twice: expected(tellsTwice),
    late: expected((each) => lateFor(each, notFirst)),
    lost,
    lostAtStart: Latency.mean(Waits.second(latency, measures, hosts).map((each) => lateFor(each, 1) ** hosts)),
    held: expected((each) => notInTime(each, 1) ** hosts),
    // A host to whom nobody has come sends no list, unless it has values of its own.
    overtaken: expected((each) => notInTime(each, before) * (1 - notInTime(each, 1) ** (hosts - 1)))
  }
}

/** The average meeting of a cluster whose nodes have these settings. Who comes and who is late settles in three meetings. */
export const of = (cluster: Cluster, settings: SettingsShape): Attendance => {
  const next = (before: number) => following(cluster, settings, before)
  return next(next(next(freshIn(cluster, settings.meeting_ms)).comes).comes)
}
