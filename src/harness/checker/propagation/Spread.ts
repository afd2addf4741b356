/**
 * Propagation metrics: how fast, how far and at what cost values spread, and how soon the cluster converges after a
 * partition.
 *
 * All are computed from the propagation of the values (see `Courses.courses`). Relative message redundancy and last
 * delivery hop are defined in Leitão, Pereira and Rodrigues, "Epidemic Broadcast Trees" (2007).
 *
 * @module
 * @since 0.1.0
 */
import { firstIndexWhere } from "../../../node/collections/Sorted.ts"
import { type Course, type Courses, started } from "./Propagation.ts"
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

/** When the last node to learn a value did so, in ms since the start. */
const lastDeliveryAt = ({ lessons }: Course): number => [...lessons.values()].at(-1)?.at ?? -Infinity

/**
 * Coverage over time: the mean share of nodes that know a value, as a function of the ms since its first delivery.
 *
 * @category measuring
 * @since 0.1.0
 */
export const coverageOf = (courses: Courses, nodeCount: number): ((after: number) => number) => {
  const known = started(courses)
  const delays = Float64Array.from(
    known.flatMap(({ lessons, start }) => [...lessons.values()].map(({ at }) => at - start))
  ).toSorted()
  return (after) =>
    known.length === 0 ? 0 : firstIndexWhere(delays, (delay) => delay > after) / (nodeCount * known.length)
}

const redundancy = ({ carried, lessons }: Course): number => carried / (lessons.size - 1) - 1

/** The number of equal intervals at which coverage over time is sampled. */
const coverageSteps = 20

/**
 * Computes the propagation metrics of a run.
 *
 * @category measuring
 * @since 0.1.0
 */
export const measure = (courses: Courses, { nodes }: History): Spread => {
  const known = started(courses)
  const everywhere = known.filter(({ lessons }) => lessons.size === nodes.length)
  const longest = known.reduce((most, course) => Math.max(most, lastDeliveryAt(course) - course.start), 0)
  const sampleTimes = Array.from({ length: coverageSteps + 1 }, (_, step) => (step * longest) / coverageSteps)
  const coverageAfter = coverageOf(courses, nodes.length)
  const carried = known.reduce((sum, course) => sum + course.carried, 0)
  return {
    times: quantiles(everywhere.map((course) => lastDeliveryAt(course) - course.start)),
    partial_count: known.length - everywhere.length,
    coverage: mean(known.map(({ lessons }) => lessons.size / nodes.length)),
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
export const healings = (courses: Courses, { faults, nodes }: History): ReadonlyArray<Healing> => {
  // A course has only first deliveries, so a node that forgets a value later still counts as having it.
  const values = started(courses).map((course) => ({
    start: course.start,
    gaps: [{ from: course.start, to: course.lessons.size < nodes.length ? Infinity : lastDeliveryAt(course) }]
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
