/**
 * Propagation metrics: how fast, how far and at what cost values spread, and how soon the cluster converges after a
 * partition.
 *
 * All are computed from the propagation of the values (see `Courses.courses`). Relative message redundancy and last
 * delivery hop are defined in Leitão, Pereira and Rodrigues, "Epidemic Broadcast Trees" (2007). Nodes that have left
 * the cluster for good count only for those two metrics.
 *
 * @module
 * @since 0.1.0
 */
import { firstIndexWhere } from "../../../node/collections/Sorted.ts"
import { type Course, type Courses, started } from "./Propagation.ts"
import { ofSurvivors, type Reach } from "./Reach.ts"
import { convergedAt } from "./Trace.ts"
import type { FaultPeriod, History } from "../../history/History.ts"
import { type Quantiles, quantiles } from "../Quantiles.ts"
import { descriptorOf } from "../../faults/Fault.ts"

/**
 * Propagation metrics over all values. Times in ms.
 *
 * @category models
 * @since 0.1.0
 */
export interface Spread {
  /**
   * How long a value took from the first node that had it to the last. Only values that reached every node count; null
   * if there are none.
   */
  readonly times: Quantiles | null
  /** How many values never reached every node. They are not included in `times`. */
  readonly partial_count: number
  /**
   * The share of the values that reached every node.
   *
   * @since 0.12.0
   */
  readonly reached_all: number
  /** The mean share of nodes that ever learned a value. */
  readonly coverage: number
  /**
   * The mean share of nodes that know a value `after` ms from its first delivery, sampled until the slowest value has
   * spread.
   */
  readonly coverage_over_time: ReadonlyArray<{ readonly after: number; readonly coverage: number }>
  /**
   * Relative message redundancy: how many copies of a value a node is sent beyond the first. It is m/(n−1) − 1 for a
   * value that m messages carry and n nodes learn, averaged over the values that at least two nodes learned.
   */
  readonly rmr: number
  /** Last delivery hop: the largest hop at which a node learned a value, averaged over the values. */
  readonly ldh: number
  /** The mean number of values per message, over the messages that carry any. */
  readonly values_per_message: number
}

/**
 * The mean of some numbers; 0 if there are none.
 *
 * @category math
 * @since 0.1.0
 */
export const mean = (numbers: ReadonlyArray<number>): number =>
  numbers.length === 0 ? 0 : numbers.reduce((sum, number) => sum + number, 0) / numbers.length

const lastDeliveryAt = ({ start, times }: Reach): number => times.at(-1) ?? start

const coverageOver = (reaches: ReadonlyArray<Reach>, nodeCount: number): ((after: number) => number) => {
  const delays = Float64Array.from(reaches.flatMap(({ start, times }) => times.map((at) => at - start))).toSorted()
  return (after) =>
    reaches.length === 0 ? 0 : firstIndexWhere(delays, (delay) => delay > after) / (nodeCount * reaches.length)
}

/**
 * Coverage over time: the mean share of nodes that know a value, as a function of the ms since its first delivery.
 *
 * @category measuring
 * @since 0.1.0
 */
export const coverageOf = (courses: Courses, nodeCount: number): ((after: number) => number) =>
  coverageOver(
    started(courses).map(({ lessons, start }) => ({ start, times: Array.from(lessons.values(), ({ at }) => at) })),
    nodeCount
  )

const redundancy = ({ carried, lessons }: Course): number => carried / (lessons.size - 1) - 1

/** The number of equal intervals at which coverage over time is sampled. */
const coverageSteps = 20

/**
 * Computes the propagation metrics of a run.
 *
 * @category measuring
 * @since 0.1.0
 */
export const measure = (courses: Courses, history: History): Spread => {
  const known = started(courses)
  const { nodeCount, reaches } = ofSurvivors(courses, history)
  const everywhere = reaches.filter(({ times }) => times.length === nodeCount)
  const longest = reaches.reduce((most, reach) => Math.max(most, lastDeliveryAt(reach) - reach.start), 0)
  const sampleTimes = Array.from({ length: coverageSteps + 1 }, (_, step) => (step * longest) / coverageSteps)
  const coverageAfter = coverageOver(reaches, nodeCount)
  const carried = known.reduce((sum, course) => sum + course.carried, 0)
  return {
    times: quantiles(everywhere.map((reach) => lastDeliveryAt(reach) - reach.start)),
    partial_count: known.length - everywhere.length,
    reached_all: known.length === 0 ? 0 : everywhere.length / known.length,
    coverage: mean(reaches.map(({ times }) => times.length / nodeCount)),
    coverage_over_time: sampleTimes.map((after) => ({ after, coverage: coverageAfter(after) })),
    rmr: mean(known.filter(({ lessons }) => lessons.size > 1).map(redundancy)),
    ldh: mean(known.map(({ lessons }) => Math.max(...[...lessons.values()].map(({ hop }) => hop)))),
    values_per_message: courses.carriers === 0 ? 0 : carried / courses.carriers
  }
}

/**
 * Convergence after a partition. Times in ms.
 *
 * @category models
 * @since 0.1.0
 */
export interface Healing {
  /** Which fault ended: `partition` or `one-way`. */
  readonly fault: string
  /** When it ended, since the start of the run. */
  readonly at: number
  /**
   * How long it then took until every node had every value that any node had when the partition ended; null if some
   * node never did.
   */
  readonly after: number | null
  /** Whether no other fault was active during that time. */
  readonly undisturbed: boolean
}

const isPartition = ({ fault }: FaultPeriod): boolean =>
  "groups" in fault ? fault.groups.length > 1 : fault._tag === "MajoritiesRing" || fault._tag === "OneWay"

/**
 * Measures convergence after every partition that actually split the cluster, in the order in which the partitions
 * ended.
 *
 * @category measuring
 * @since 0.1.0
 */
export const healings = (courses: Courses, history: History): ReadonlyArray<Healing> => {
  const { faults } = history
  const { nodeCount, reaches } = ofSurvivors(courses, history)
  // A course has only first deliveries, so a node that forgets a value later still counts as having it.
  const values = reaches.map((reach) => ({
    start: reach.start,
    gaps: [{ from: reach.start, to: reach.times.length < nodeCount ? Infinity : lastDeliveryAt(reach) }]
  }))
  return faults
    .filter(isPartition)
    .map((period): Healing => {
      const { to } = period
      const converged = convergedAt(values, to)
      return {
        fault: descriptorOf(period.fault).name,
        at: to,
        after: converged === Infinity ? null : converged - to,
        undisturbed: !faults.some((other) => other.to > to && other.from < converged)
      }
    })
    .toSorted((a, b) => a.at - b.at)
}
