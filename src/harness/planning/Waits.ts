/**
 * The distribution of a host's wait: how long the host (coordinator) of a meeting waits for its guests.
 * {@link Wait.adapt} derives the wait from the guests' delays that earlier hosts have measured.
 *
 * Measurements vary, so the wait varies from meeting to meeting. In some meetings it is too short for the slowest
 * guests, and the values of those guests have the highest latencies. So a forecast needs the distribution of waits, not
 * their mean. It is the stationary distribution of a Markov chain whose transition is `Wait.adapt`.
 */
import * as Latency from "./Latency.ts"
import * as Wait from "../../node/gossip/data/Wait.ts"

/** The maximum lateness of a node's timer. It was measured under Maelstrom, and is the simulator's default. */
export const timerLatenessMs = 1.2

/**
 * How long one node takes to write its outgoing messages. All nodes share one machine and write one after another. This
 * too was measured under Maelstrom, and is the simulator's default.
 */
export const scatterMs = 0.9
/** The maximum number of other nodes behind which a write queues. */
export const maxQueuedWriters = 45

/** The delay in ms of the last write, if `nodes` nodes write at the same instant. */
export const scatterDelayMs = (nodes: number): number => scatterMs * Math.min(nodes, maxQueuedWriters)

/** One host's measurement in one meeting. */
interface Measurement {
  /** How many guests attend. */
  readonly guests: number
  /** The share of guests that the host waits for: the setting `attendance`, rounded up to whole guests. */
  readonly reach: number
  /** The latency of the slowest guest that the host waits for, as a quantile of the latency distribution. */
  readonly share: number
}

/** A distribution: waits in ms, each with its probability. */
export type Waits = ReadonlyArray<readonly [ms: number, probability: number]>

/** The number of samples that approximate a host's measurement for one guest count. */
const measurementCount = 8

/** Latencies above this quantile are ignored. */
const maxQuantile = 0.999

/**
 * A three-point approximation of a distribution: its mean, and the mean plus and minus this many standard deviations.
 * The three equally likely points have the distribution's mean and standard deviation.
 */
const spread = Math.sqrt(1.5)

/** A logistic variable, divided by this factor, has nearly the standard normal distribution. */
const logistic = 1.702

/**
 * The latency of the guest with this rank, as a quantile of the latency distribution. The fastest guest has rank 1.
 * Returns {@link measurementCount} equally likely samples.
 *
 * It is an order statistic. The k-th of m uniform numbers is e^−(E_k/k + … + E_m/m), where the E are exponential with
 * mean 1 (Rényi 1953). A gamma distribution with the same mean and variance replaces the sum. The cube root of a gamma
 * variable is nearly normal (Wilson and Hilferty 1931).
 */
const neededShares = (guests: number, rank: number): ReadonlyArray<number> => {
  let mean = 0
  let variance = 0
  for (let index = rank; index <= guests; index++) {
    mean += 1 / index
    variance += 1 / index ** 2
  }
  const shape = mean ** 2 / variance
  return Latency.midpoints(measurementCount).map((part) => {
    const normal = Math.log(part / (1 - part)) / logistic
    return Math.exp(-mean * Math.max(0, 1 - 1 / (9 * shape) + normal / (3 * Math.sqrt(shape))) ** 3)
  })
}

/**
 * Equally likely samples of what a host measures. `others` is the number of other nodes, and the share `guestShare` of
 * them attend as guests. The host waits for the share `attendance` of these guests.
 */
export const measurements = (others: number, guestShare: number, attendance: number): ReadonlyArray<Measurement> => {
  const deviation = Math.sqrt(others * guestShare * (1 - guestShare))
  return [-spread, 0, spread].flatMap((away) => {
    const guests = Math.max(1, Math.round(others * guestShare + away * deviation))
    const rank = Math.ceil(attendance * guests)
    return neededShares(guests, rank).map((share) => ({ guests, share, reach: rank / guests }))
  })
}

/**
 * When the message of a guest arrives at its host, in whole ms after the meeting began, if its latency is at the
 * quantile `share`.
 *
 * Two delays are added to the latency:
 *
 * - The guests' timers fire late. The model adds the expected lateness of the latest of these timers.
 * - If all latencies are equal, the last message to arrive is the last one that was written. It has queued behind all
 *   other writers, whereas `latency` includes only the mean time in that queue.
 */
const lateness = (latency: Latency.Latency, share: number, guests: number): number => {
  const last = Latency.isConstant(latency) ? scatterDelayMs(guests) / 2 : 0
  return Math.ceil(latency.quantile(share) + (timerLatenessMs * guests) / (guests + 1) + last)
}

/**
 * Equally likely waits of a run's second meeting. Its hosts know only what the hosts of the first meeting have
 * measured.
 */
export const secondMeetingWaits = (
  latency: Latency.Latency,
  all: ReadonlyArray<Measurement>,
  hosts: number
): ReadonlyArray<number> =>
  all.map(({ guests, share }) => {
    const measured = lateness(latency, share, guests)
    return Array.from({ length: hosts - 1 }).reduce<number>(
      (wait) => Wait.adapt(wait, measured),
      Wait.adapt(undefined, measured)
    )
  })

/**
 * The waits of the first meetings, in order, while they are shorter than the steady-state `wait`. The latencies are
 * unknown when a run starts, so the first wait is a guess, and each meeting raises it by a bounded step.
 */
export const earlyWaits = (wait: number, hosts: number): ReadonlyArray<number> => {
  const needed = wait - Wait.marginMs
  const learn = (before: number | undefined): number =>
    Array.from({ length: hosts - 1 }).reduce<number>((next) => Wait.adapt(next, needed), Wait.adapt(before, needed))
  const waits: Array<number> = []
  for (let next = Wait.initialWaitMs; next < needed; next = learn(waits.length === 1 ? undefined : next))
    waits.push(next)
  return waits
}

/** The number of intervals into which the chain discretizes the waits, from 0 to the longest. */
const waitCount = 48
/** The number of steps after which the chain has converged. */
const meetingCount = 40
/** The number of samples that approximate the first guest's latency. */
const firstCount = 4
const firsts = Latency.midpoints(firstCount)

/**
 * The stationary distribution of waits. The transitions model what a host measures:
 *
 * - A host measures the guests that are on time. It reports the lateness of the other guests to the next host, which
 *   takes the mean of its own measurement and the reported one. With attendance 1 it takes the longer of the two.
 * - In Maelstrom's network an inbox waits for the message that was sent first, so no guest arrives before the guest
 *   that sent first. If this first guest is slower than the guests that the host waits for, the host measures the first
 *   guest's latency.
 * - If the first guest arrives after the wait has ended, the host starts waiting again.
 */
export const stationary = (latency: Latency.Latency, all: ReadonlyArray<Measurement>, attendance: number): Waits => {
  const latest = all.map(({ guests }) => lateness(latency, maxQuantile, guests))
  const longest = Math.max(...latest) + Wait.marginMs
  if (Latency.isConstant(latency)) {
    return [[Latency.mean(latest.map((last) => Wait.extend(longest, last, attendance))), 1]]
  }
  const step = longest / waitCount
  // Two measurements do not depend on the wait, and are computed once. `ofAll` is the result if all guests are
  // measured. `slower` has the results if the first guest is slower than the guests that the host waits for.
  const known = all.map((measurement) => {
    const { guests, share } = measurement
    const slower = firsts.map((part) => lateness(latency, share + (1 - share) * part, guests))
    return { ...measurement, ofAll: lateness(latency, share, guests), slower }
  })
  const transitionsFrom = (wait: number): Float64Array => {
    const next = new Float64Array(waitCount + 1)
    const add = (measured: number, probability: number) => {
      const at = Math.min(waitCount, Wait.adapt(wait, measured) / step)
      const below = Math.min(waitCount - 1, Math.floor(at))
      next[below] = (next[below] ?? 0) + (probability / all.length) * (below + 1 - at)
      next[below + 1] = (next[below + 1] ?? 0) + (probability / all.length) * (at - below)
    }
    const inTime = 1 - latency.survival(wait)
    for (const { ofAll, guests, reach, share, slower } of known) {
      const own = lateness(latency, share * inTime, guests)
      const allInTime = inTime ** (guests - 1)
      const waitsAgain = Math.max(0, share - inTime) / share
      add(ofAll, reach * waitsAgain)
      add(own, reach * (1 - waitsAgain) * allInTime)
      add(attendance < 1 ? (own + ofAll) / 2 : ofAll, reach * (1 - waitsAgain) * (1 - allInTime))
      for (const measured of slower) add(measured, (1 - reach) / firstCount)
    }
    return next
  }
  const transitions = Array.from({ length: waitCount + 1 }, (_, index) => transitionsFrom(index * step))
  let probabilities = new Float64Array(waitCount + 1).fill(1 / (waitCount + 1))
  for (let meeting = 0; meeting < meetingCount; meeting++) {
    const after = new Float64Array(waitCount + 1)
    // Plain loops, because `reduce` on a typed array is several times slower, and this is much of a forecast's run
    // time.
    for (const [from, next] of transitions.entries()) {
      const probability = probabilities[from] ?? 0
      for (let to = 0; to <= waitCount; to++) after[to] = (after[to] ?? 0) + probability * (next[to] ?? 0)
    }
    probabilities = after
  }
  return Array.from(probabilities, (probability, index) => [index * step, probability])
}
