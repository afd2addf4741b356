/**
 * The report of a run: its parameters, its history and its verdict.
 *
 * The history may come from the simulator or from any other source.
 *
 * @module
 * @since 0.1.0
 */
import * as Predicate from "effect/Predicate"
import type { BroadcastOperation } from "./propagation/LastReads.ts"
import * as Propagation from "./propagation/Propagation.ts"
import * as Forgotten from "./set/Forgotten.ts"
import type { History, Operation } from "../history/History.ts"
import * as ExpectedErrors from "./ExpectedErrors.ts"
import * as Inconclusive from "./Inconclusive.ts"
import * as IneffectiveFaults from "./IneffectiveFaults.ts"
import type * as SetFull from "./set/SetFull.ts"
import * as Spread from "./propagation/Spread.ts"
import * as StatusTexts from "./propagation/StatusTexts.ts"
import * as Traceability from "./propagation/Traceability.ts"
import * as Verdict from "./Verdict.ts"
import * as Zones from "../history/Zones.ts"
import { traffic } from "./Traffic.ts"

export type { BroadcastOperation } from "./propagation/LastReads.ts"

/**
 * Run parameters: the subset of a scenario's fields that a report shows.
 *
 * @category models
 * @since 0.1.0
 */
export interface Circumstances {
  readonly node_count: number
  /** The mean latency between nodes in ms, and its distribution. */
  readonly latency: number
  readonly latency_dist: string
  /**
   * The number of zones. Default: no zones.
   *
   * @since 0.11.0
   */
  readonly zones?: number
  /**
   * The mean latency between zones in ms.
   *
   * @since 0.11.0
   */
  readonly zone_latency?: number
  /** Requests per second, over all clients. */
  readonly rate: number
  /** How long clients sent requests, in ms. */
  readonly time_limit: number
  readonly seed: number
  /** The fraction of requests that must succeed, 0 to 1. */
  readonly availability: number
  /**
   * The kinds of fault that the nemesis injected. The verdict lists the kinds that had no effect. Default: none.
   *
   * @since 0.3.0
   */
  readonly nemesis?: ReadonlyArray<string>
  /**
   * Whether network faults applied to services. Default: false.
   *
   * @since 0.3.0
   */
  readonly service_faults?: boolean
  /**
   * Whether a run passes if its only problem is that too few requests succeeded for the checker to judge it. Default:
   * false.
   *
   * @since 0.3.0
   */
  readonly allow_inconclusive?: boolean
}

/**
 * The report of a run of any workload.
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
 * The report of a broadcast run, which adds how each value propagated through the cluster.
 *
 * The added fields rest on a trace of the messages. They are right only if nodes send one value in the field `message`,
 * or a list of values in `messages`. The values **cannot be traced** if a node's last read shows a value that no such
 * message has delivered to it, or if these fields hold a value that no client broadcast and no read shows, other than a
 * status text such as `"ok"` in a reply. The report then has no `spread` and no `healing`, and `whyUntraceable` says
 * what to change. The verdict, with its stable latencies, needs only the reads.
 *
 * @category models
 * @since 0.1.0
 */
export interface BroadcastReport<Scenario extends Circumstances = Circumstances> extends Report<
  Scenario,
  SetFull.SetJudgement,
  BroadcastOperation
> {
  /** The propagation of each value, as far as the fields `message` and `messages` show it. */
  readonly courses: Propagation.Courses
  /**
   * Why the values cannot be traced, and what the nodes must send instead. Undefined if the values can be traced.
   *
   * @since 0.11.0
   */
  readonly whyUntraceable: string | undefined
  /** The propagation metrics over all values. Undefined if the values cannot be traced. */
  readonly spread: Spread.Spread | undefined
  /**
   * The recovery from every partition, in the order in which the partitions ended. Undefined if the values cannot be
   * traced.
   */
  readonly healing: ReadonlyArray<Spread.Healing> | undefined
  /**
   * The values that the trace shows to be lost to amnesia: every node that had them lost its state. Empty if the values
   * cannot be traced.
   */
  readonly forgotten: ReadonlyArray<Forgotten.Forgotten>
}

/**
 * Whether a report is a {@link BroadcastReport}, which describes how values propagated.
 *
 * @category guards
 * @since 0.1.0
 */
export const isBroadcast = <Scenario extends Circumstances>(
  report: Report<Scenario>
): report is BroadcastReport<Scenario> => Predicate.hasProperty(report, "courses")

const withZoneTraffic = <Judged extends Verdict.General>(
  verdict: Judged,
  zones: Zones.Zones,
  history: History
): Judged => {
  const isCrossing = Zones.crossesZones(zones, history.nodes)
  const crossing = history.transmissions.filter(({ dest, src }) => isCrossing(src, dest))
  return { ...verdict, net: { ...verdict.net, between_zones: traffic(crossing, verdict.ops) } }
}

/**
 * Checks the history of a run with its workload's checker, and returns the report.
 *
 * @category validation
 * @since 0.1.0
 */
export const assess = <Scenario extends Circumstances, Op extends Operation, Judged extends Verdict.Judgement>(
  scenario: Scenario,
  checker: Verdict.Checker<Op, Judged>,
  history: History<Op>
): Report<Scenario, Judged, Op> => {
  const judged = Verdict.judge(checker, history, scenario.availability)
  const strict = scenario.zones === undefined ? judged : withZoneTraffic(judged, scenario, history)
  const verdict = scenario.allow_inconclusive === true ? Inconclusive.allow(strict) : strict
  const ineffective = IneffectiveFaults.find(history, scenario)
  return {
    scenario,
    workload: checker.name,
    history: ExpectedErrors.withPolicy(history, checker),
    verdict: ineffective.length === 0 ? verdict : { ...verdict, ineffective_faults: ineffective }
  }
}

/** Memoizes a computation, which runs on the first call. */
const lazy = <A>(compute: () => A): (() => A) => {
  let result: { readonly value: A } | undefined
  return () => (result ??= { value: compute() }).value
}

/**
 * Checks the history of a broadcast run, and traces the propagation of its values. Tracing is lazy, because it takes as
 * long as the check and many callers read only the verdict.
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
  const courses = lazy(() => {
    const broadcast = history.operations.flatMap((one) => (one.f === "broadcast" ? [one.request.message] : []))
    return Propagation.fromCarriages(StatusTexts.strip(history, [...broadcast, ...report.verdict.set.unexpected]))
  })
  const whyUntraceable = lazy(() => Traceability.whyUntraceable({ ...report, courses: courses() }))
  const ifTraced = <A>(compute: () => A) => lazy(() => (whyUntraceable() === undefined ? compute() : undefined))
  const spread = ifTraced(() => Spread.measure(courses(), history))
  const healing = ifTraced(() => Spread.healings(courses(), history))
  const forgotten = ifTraced(() => Forgotten.find(history, report.verdict.set.incomplete))
  return {
    ...report,
    get courses() {
      return courses()
    },
    get whyUntraceable() {
      return whyUntraceable()
    },
    get spread() {
      return spread()
    },
    get healing() {
      return healing()
    },
    get forgotten() {
      return forgotten() ?? []
    }
  }
}
