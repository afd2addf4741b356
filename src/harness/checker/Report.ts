/**
 * A run and everything that its history tells.
 *
 * Where the history comes from does not matter: a simulated cluster or any other.
 *
 * @module
 * @since 0.1.0
 */
import * as Predicate from "effect/Predicate"
import type { Broadcast, BroadcastOk, Read, ReadOk } from "../../protocol/Broadcast.ts"
import * as Courses from "./propagation/Propagation.ts"
import * as Forgotten from "./set/Forgotten.ts"
import type { History, Operation } from "../history/History.ts"
import type * as SetFull from "./set/SetFull.ts"
import * as Spread from "./propagation/Spread.ts"
import * as Verdict from "./Verdict.ts"

/**
 * The circumstances of a run that a report shows. The scenario of a simulation has these fields, and others.
 *
 * @category models
 * @since 0.1.0
 */
export interface Circumstances {
  readonly node_count: number
  /** The mean latency between nodes, in ms, and how latencies are distributed around it. */
  readonly latency: number
  readonly latency_dist: string
  /** How many requests clients made a second, in all. */
  readonly rate: number
  /** How long clients worked, in ms. */
  readonly time_limit: number
  readonly seed: number
  /** Which share of the requests must succeed, 0 to 1. */
  readonly availability: number
}

/**
 * A run and its verdict, whatever the workload was.
 *
 * @category models
 * @since 0.1.0
 */
export interface Report<
  Scenario extends Circumstances = Circumstances,
  Judged extends Verdict.Judgement = Verdict.Judgement,
  Op extends Operation = Operation
> {
  readonly scenario: Scenario
  /** The name of the workload. */
  readonly workload: string
  readonly history: History<Op>
  readonly verdict: Verdict.Verdict<Judged>
}

/**
 * A request of the broadcast workload and its outcome.
 *
 * @category models
 * @since 0.1.0
 */
export type BroadcastOperation =
  | Operation<typeof Broadcast.Type, typeof BroadcastOk.Type>
  | Operation<typeof Read.Type, typeof ReadOk.Type>

/**
 * A run of the broadcast workload, whose values can be followed through the cluster.
 *
 * @category models
 * @since 0.1.0
 */
export interface BroadcastReport<Scenario extends Circumstances = Circumstances> extends Report<
  Scenario,
  SetFull.SetJudgement,
  BroadcastOperation
> {
  readonly courses: Courses.Courses
  readonly spread: Spread.Spread
  /** The recovery from every partition, in the order in which the partitions ended. */
  readonly healing: ReadonlyArray<Spread.Healing>
  /** The values that no node has at the end because every node that had them forgot them. */
  readonly forgotten: ReadonlyArray<Forgotten.Forgotten>
}

/**
 * Whether a run was one of the broadcast workload.
 *
 * @category guards
 * @since 0.1.0
 */
export const isBroadcast = <Scenario extends Circumstances>(
  report: Report<Scenario>
): report is BroadcastReport<Scenario> => Predicate.hasProperty(report, "courses")

/**
 * Judges the history of a run by the rules of its workload.
 *
 * @category validation
 * @since 0.1.0
 */
export const assess = <Scenario extends Circumstances, Op extends Operation, Judged extends Verdict.Judgement>(
  scenario: Scenario,
  checker: Verdict.Checker<Op, Judged>,
  history: History<Op>
): Report<Scenario, Judged, Op> => ({
  scenario,
  workload: checker.name,
  history,
  verdict: Verdict.judge(checker, history, scenario.availability)
})

/** Computes something when it is first asked for, and remembers it. */
const once = <A extends object>(compute: () => A): (() => A) => {
  let result: A | undefined
  return () => (result ??= compute())
}

/**
 * Judges the history of a run of the broadcast workload, and follows its values through the cluster. The values are followed
 * when the report is first asked for it, because that takes as long as the verdict, and many look at the verdict alone.
 *
 * @category validation
 * @since 0.1.0
 */
export const assessBroadcast = <Scenario extends Circumstances>(
  scenario: Scenario,
  checker: Verdict.Checker<BroadcastOperation, SetFull.SetJudgement>,
  history: History<BroadcastOperation>
): BroadcastReport<Scenario> => {
  const report = assess(scenario, checker, history)
  const courses = once(() => Courses.courses(history))
  const spread = once(() => Spread.measure(courses(), history))
  const healing = once(() => Spread.healings(courses(), history))
  const forgotten = once(() => Forgotten.find(history, report.verdict.set.incomplete))
  return {
    ...report,
    get courses() {
      return courses()
    },
    get spread() {
      return spread()
    },
    get healing() {
      return healing()
    },
    get forgotten() {
      return forgotten()
    }
  }
}
