/**
 * The distribution of stable latencies, as Maelstrom's checker defines them: how long reads miss a value.
 *
 * A value waits for the next meeting, and then for the host to send its list. From then on no read misses it: in
 * Maelstrom's network a node's inbox delivers one message at a time (head-of-line blocking), so a read waits behind the
 * list and shows its contents. A value counts as stable from the start of the last read that missed it. So its stable
 * latency is the time until the list is sent, minus the time between that read and the list.
 */
import * as Attendance from "./Attendance.ts"
import * as Latency from "./Latency.ts"
import type { SettingsShape } from "../../node/gossip/Settings.ts"
import * as Wait from "../../node/gossip/data/Wait.ts"
import * as Waits from "./Waits.ts"

/** Stable latencies in ms. */
export interface Staleness {
  readonly median: number
  /** The maximum of a run, averaged over runs. */
  readonly maximum: number
}

/**
 * A point of a distribution: the delay from acknowledging a value to sending its list, and the share of values with
 * that delay.
 */
type Share = readonly [ms: number, share: number]

/** The number of sample times within a meeting interval. */
const sampleCount = 64
/** The number of steps into which the range of stable latencies is discretized. */
const steps = 400

/**
 * The distribution of the delay from when a value is known until its list is sent. If a list is in flight to a node, a
 * broadcast waits behind it and is acknowledged after it. Hosts add their own new values until they send the list.
 */
const listDelays = (
  cluster: Attendance.Cluster,
  { hosts, meeting_ms }: SettingsShape,
  { latency, waitMs }: Attendance.Attendance
): ReadonlyArray<Share> => {
  const { node_count, rate } = cluster
  const sent = waitMs + Waits.timerLatenessMs / 2
  const listProbability = 1 - Attendance.probabilityOfNone((meeting_ms * rate) / 1000)
  const known = (at: number, share: number): Share => [Math.ceil(at / meeting_ms) * meeting_ms + sent - at, share]
  return Latency.midpoints(sampleCount).flatMap((moment) =>
    latency.samples.flatMap((delay) => {
      const at = moment * meeting_ms
      const weight = 1 / sampleCount / latency.samples.length
      const own = at < waitMs ? (weight * hosts) / node_count : 0
      const listed: Share = [sent - Math.max(at, Math.min(delay, waitMs)), own]
      // The time at which the oldest list was sent that may still be in flight.
      const list = (Math.floor((at - waitMs - delay) / meeting_ms) + 1) * meeting_ms + waitMs
      // With a single host, no list is in flight to the host itself, so only requests to the other nodes are blocked.
      // Each client waits for its reply, so once all clients of those nodes are blocked, only the host gets requests.
      const others = ((at - list) * rate) / 1000 < node_count ? 1 - 1 / node_count : 0
      const held = list > at ? 0 : listProbability * (hosts > 1 ? 1 : others)
      const rest = weight - own
      return [listed, known(at, rest * (1 - held)), known(list + delay, rest * held)]
    })
  )
}

/** The precision of the search for the median. */
const precisionMs = 0.1

/** The number of samples for where in a meeting interval a run starts. */
const startSampleCount = 16

/** Equally likely samples of the minimum of two latencies. */
const shorterOfTwo = ({ quantile, samples }: Latency.Latency): ReadonlyArray<number> =>
  Latency.midpoints(samples.length).map((share) => quantile(1 - Math.sqrt(1 - share)))

/** A function of time, in ms. */
type OfTime = (ms: number) => number

/**
 * The rate per ms of reads that miss a value, as a function of the time until the value's list is sent. If that time is
 * negative, the list has been sent, and nodes miss the value only while their inboxes are blocked by another message.
 * `delays` are equally likely durations of that blocking, in ms.
 *
 * The time between two requests is uniform in 0 … 2i, where i is its mean. If a share p of the requests misses the
 * value, the last request that missed it was on average i (1/p − 1/3) ago. By renewal theory, this is E[X²] / (2 E[X]),
 * where X is the time between two such requests.
 */
const missRate = (
  cluster: Attendance.Cluster,
  { hosts, meeting_ms }: SettingsShape,
  { waitMs }: Attendance.Attendance,
  delays: ReadonlyArray<number>
): OfTime => {
  const { node_count, rate } = cluster
  // Until the round-robin returns to the value's own node, all requests go to other nodes.
  const asked = Attendance.requestsPerNode(cluster, meeting_ms) <= 1 ? node_count - 1 : node_count
  // Reads at a host wait behind the guests' messages, so hosts show the value from the start of the meeting.
  const knowing = (hosts * (node_count - 1)) / node_count
  const others = Math.max(0, node_count - 1 - knowing)
  return (ms) => {
    const held = ms > 0 ? 1 : delays.filter((delay) => delay > -ms).length / delays.length
    const share = (others * held + (ms > waitMs ? knowing : 0)) / asked / 2
    return share === 0 ? 0 : rate / 1000 / (1 / share - 1 / 3)
  }
}

/**
 * Tabulates the survival function of the stable latency, by convolving the list delays in `shares` with the miss rate.
 */
const tabulate = (shares: ReadonlyArray<Share>, missed: OfTime, end: number): OfTime => {
  const step = end / steps
  const values = new Float64Array(steps + 1)
  for (const [ms, share] of shares) {
    const bin = Math.round(ms / step)
    values[bin] = (values[bin] ?? 0) + share
  }
  // `misses[i]` is the probability that some read misses the value after a certain time. That time is i − `steps` steps
  // before the value's list is sent.
  let expected = 0
  const misses = Float64Array.from({ length: 2 * steps + 1 }, (_, index) => {
    expected += step * missed((index - 0.5 - steps) * step)
    return 1 - Math.exp(-expected)
  })
  // Plain loops, because `reduce` on a typed array is several times slower, and this dominates a forecast's run time.
  const table = new Float64Array(steps + 1)
  for (let bin = 0; bin <= steps; bin++) {
    let sum = 0
    for (let other = 0; other <= steps; other++) sum += (values[other] ?? 0) * (misses[other - bin + steps] ?? 0)
    table[bin] = sum
  }
  return (ms) => {
    if (ms < 0) return 1
    const bin = Math.floor(ms / step)
    const before = table[bin] ?? 0
    const after = table[bin + 1] ?? 0
    return before + (ms / step - bin) * (after - before)
  }
}

/**
 * One thing that can happen to a value at its hosts, such as arriving too late, and the share of values that it happens
 * to.
 */
interface Outcome {
  readonly share: number
  /** How much later the list with these values is sent than the list with the values that arrive on time. */
  readonly delayMs: number
  /** The survival function of their stable latency, without that delay. */
  readonly longerThan: OfTime
}

/** All outcomes for a value at its hosts. */
const outcomes = (
  { hosts, meeting_ms }: SettingsShape,
  { resendMs, guestShare, held, late, latency, lost, overtaken, slow, waitMs }: Attendance.Attendance,
  plain: OfTime,
  behind: OfTime
): ReadonlyArray<Outcome> => {
  // If the first guest is late, it blocks the host's inbox, so all guests are late. A host that has already sent a list
  // with its own values then sends a second list later.
  const excess = latency.excess(waitMs)
  const reopened = guestShare * (Wait.extendInitial(waitMs + excess) - waitMs) + (1 - guestShare) * excess
  // A host brings values that arrived too late to the next meeting. The value's own node brings it too, if that node
  // has stopped waiting for a list by then.
  const isBrought = resendMs === meeting_ms
  const missedNext = isBrought || lost === 0 ? 0 : Math.min(1, latency.survival(meeting_ms) / slow)
  const lostAgain = missedNext + (1 - missedNext) * late ** (isBrought ? 2 * hosts : hosts)
  return [
    { share: 1 - overtaken - held, delayMs: 0, longerThan: plain },
    { share: overtaken, delayMs: 0, longerThan: behind },
    { share: held - lost, delayMs: reopened, longerThan: plain },
    { share: lost * (1 - lostAgain), delayMs: meeting_ms, longerThan: plain },
    { share: lost * lostAgain, delayMs: 2 * meeting_ms, longerThan: plain }
  ]
}

/**
 * The probability that at least one of `values` independent values exceeds a latency, if each value exceeds it with
 * `probability`.
 */
const anyOf = (values: number, probability: number): number => 1 - (1 - Math.min(1, probability)) ** values

/** Finds the median stable latency by bisection between 0 and `longest`, in ms. */
const medianOf = (all: ReadonlyArray<Outcome>, longest: number): number => {
  const longer: OfTime = (ms) =>
    all.reduce((sum, { delayMs, longerThan, share }) => sum + share * longerThan(ms - delayMs), 0)
  let low = 0
  let high = longer(0) < 0.5 ? 0 : longest
  while (high - low > precisionMs) {
    const middle = (low + high) / 2
    if (longer(middle) < 0.5) high = middle
    else low = middle
  }
  return (low + high) / 2
}

/**
 * The probability that a value of the first meetings exceeds a given latency.
 *
 * A run starts anywhere between two meetings, with no list in flight, and the first host does not know the latencies.
 * The worst case needs a value at the very start of the run, and a read just before the list is sent. In practice the
 * first value comes somewhat later, and the last read somewhat earlier.
 *
 * In the next meetings the hosts have a measurement, but their wait may still be too short. Then all guests are late,
 * and the host sends a second list.
 */
const startIsLonger = (
  { rate }: Attendance.Cluster,
  { meeting_ms }: SettingsShape,
  { latency, earlyWaitsMs, waitMs }: Attendance.Attendance,
  busy: number
): OfTime => {
  const sent = Wait.extendInitial(waitMs - Wait.marginMs) + busy
  const beginnings = Latency.midpoints(startSampleCount)
  // The probability that both happen: a value arrives within the first `ms` / 2, and a read misses it within the last
  // `ms` / 2.
  const comesWithin = (ms: number) => (1 - Attendance.probabilityOfNone((ms * rate) / 2000)) ** 2
  return (ms) => {
    const first = Latency.mean(beginnings.map((share) => comesWithin(share * meeting_ms + sent - ms)))
    const again = comesWithin(meeting_ms + sent - ms)
    return 1 - earlyWaitsMs.slice(1).reduce((none, short) => none * (1 - latency.survival(short) * again), 1 - first)
  }
}

/**
 * The expected number of arrivals (messages from a guest to a host) in a run that carry a value which exceeds a given
 * latency. All values of one message have the same outcome.
 */
const arrivalsLonger = (
  cluster: Attendance.Cluster,
  { meeting_ms }: SettingsShape,
  { guestShare, freshShare, lostAtStart }: Attendance.Attendance,
  all: ReadonlyArray<Outcome>,
  plain: OfTime
): OfTime => {
  const { node_count, rate, time_limit } = cluster
  const together = Math.max(1, Attendance.requestsPerNode(cluster, meeting_ms) / 2 / freshShare)
  const arrivals = ((rate / 2) * time_limit) / 1000 / together
  const atStart = { share: (node_count * guestShare * lostAtStart) / arrivals, delayMs: meeting_ms, longerThan: plain }
  return (ms) =>
    [...all, atStart].reduce(
      (sum, { delayMs, longerThan, share }) => sum + share * arrivals * anyOf(together, longerThan(ms - delayMs)),
      0
    )
}

/** The stable latencies of a cluster with these settings and this average meeting. */
export const of = (cluster: Attendance.Cluster, settings: SettingsShape, meeting: Attendance.Attendance): Staleness => {
  const { meeting_ms } = settings
  const { latency } = meeting
  const shares = listDelays(cluster, settings, meeting)
  // If a latency exceeds the meeting interval, an inbox may still be blocked by the previous meeting's list.
  const busy = latency.samples.map((ms) => Math.max(0, ms - meeting_ms))
  // With two hosts, the list that is sent first blocks the inbox. If it lacks the value, reads miss the value until
  // either list has arrived.
  const earlier = Latency.isConstant(latency) ? busy : shorterOfTwo(latency)
  const end = Math.max(...shares.map(([ms]) => ms)) + Math.max(...earlier, ...busy)
  const plain = tabulate(shares, missRate(cluster, settings, meeting, busy), end)
  const behind = meeting.overtaken === 0 ? plain : tabulate(shares, missRate(cluster, settings, meeting, earlier), end)
  const all = outcomes(settings, meeting, plain, behind)
  const longest = end + 2 * meeting_ms
  const arrivals = arrivalsLonger(cluster, settings, meeting, all, plain)
  const start = startIsLonger(cluster, settings, meeting, Latency.mean(busy))
  const isLonger: OfTime = (ms) => 1 - Math.exp(-arrivals(ms)) * (1 - start(ms))
  // The mean of a non-negative variable is the integral of its survival function.
  const maximum = longest * Latency.mean(Latency.midpoints(steps).map((share) => isLonger(share * longest)))
  return { median: medianOf(all, longest), maximum }
}
