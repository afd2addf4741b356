/**
 * The verdict on a run: the result of its workload's checker, plus the checks and statistics common to all workloads.
 *
 * @module
 * @since 0.1.0
 */
import * as Arr from "effect/Array"
import * as Record from "effect/Record"
import * as Aborted from "./Aborted.ts"
import * as Availability from "./Availability.ts"
import * as Diagnosis from "./Diagnosis.ts"
import * as ExpectedErrors from "./ExpectedErrors.ts"
import type { Finding } from "./Finding.ts"
import type { IneffectiveFault } from "./IneffectiveFaults.ts"
import type { Checker, Judgement } from "./Judgement.ts"
import * as Problems from "./Problems.ts"
import { type Quantiles, quantiles } from "./Quantiles.ts"
import { quietTimeOf } from "./QuietTime.ts"
import { type Traffic, traffic } from "./Traffic.ts"
import type { NodeId } from "../../node/protocol/Message.ts"
import { betweenServers, type Defect, type Failure, type History, type Operation } from "../history/History.ts"
import * as Epilogue from "../history/Epilogue.ts"
import { isTimedOut } from "../history/OperationCause.ts"

export type { Category, Finding, OperationRef } from "./Finding.ts"
export type { IneffectiveFault } from "./IneffectiveFaults.ts"
export type { Checker, Judgement } from "./Judgement.ts"
export type { Traffic } from "./Traffic.ts"

/**
 * The latencies of the requests that succeeded, in ms from request to reply.
 *
 * @category models
 * @since 0.3.0
 */
export interface Latencies {
  /** Null if no request succeeded. */
  readonly all: Quantiles | null
  readonly by_type: Readonly<Record<string, Quantiles | null>>
}

/**
 * A defect (a bug in the program under test) that stands for all of its repetitions. It may have occurred many times,
 * for different messages and on different nodes.
 *
 * @category models
 * @since 0.1.0
 */
export interface DistinctDefect extends Defect {
  /** How often it occurred. */
  readonly count: number
}

/**
 * The part of a verdict that is common to all workloads.
 *
 * @category models
 * @since 0.1.0
 */
export interface General {
  /**
   * Whether the checker passed, no defect occurred, no node failed, and enough requests succeeded. Enough means at
   * least one request of each type, as Maelstrom requires, and at least the fraction that the scenario's `availability`
   * demands.
   */
  readonly valid: boolean | "unknown"
  /**
   * The problems, one sentence each: node failures, defects, request types that never succeeded and why, the checker's
   * problems, and too low an availability. Of many problems of one kind, only the first few are listed.
   */
  readonly problems: ReadonlyArray<string>
  /**
   * The first failures of each kind, most fundamental first, and then the warnings. {@link judge} always sets this
   * field.
   *
   * @since 0.3.0
   */
  readonly findings?: ReadonlyArray<Finding>
  /**
   * Why the run failed: the distinct kinds of its failing findings, sorted. It is empty if and only if the run is valid
   * and complete. Two runs fail for the same reason if their signatures share a kind. {@link judge} always sets this
   * field.
   *
   * @since 0.3.0
   */
  readonly signature?: ReadonlyArray<string>
  /**
   * The kinds of fault in the scenario's nemesis that had no effect, so that the run did not test them. They do not
   * change `valid`. Absent if there are none.
   *
   * @since 0.3.0
   */
  readonly ineffective_faults?: ReadonlyArray<IneffectiveFault>
  /** How many defects occurred. */
  readonly defect_count: number
  /** The first occurrence of each distinct defect, with a count. */
  readonly defects: ReadonlyArray<DistinctDefect>
  /** The node failures that aborted the run, which is then neither valid nor complete. Absent if there were none. */
  readonly failures?: ReadonlyArray<Failure>
  /**
   * The last log lines of each node that failed, was ignored after it wrote to an unknown destination, or let a request
   * time out.
   */
  readonly logs?: Readonly<Record<NodeId, ReadonlyArray<string>>>
  /** The number of requests that clients made. */
  readonly ops: number
  /** The share of requests that succeeded; 1 if there were none. */
  readonly availability: number
  /**
   * How long requests took. {@link judge} always sets this field.
   *
   * @since 0.3.0
   */
  readonly latencies?: Latencies
  /**
   * `servers` counts the messages among nodes and services. `clients` counts the messages from and to clients. If the
   * scenario has zones, `between_zones` counts the messages from a node to a node in another zone.
   */
  readonly net: {
    readonly all: Traffic
    readonly clients: Traffic
    readonly servers: Traffic
    readonly between_zones?: Traffic
  }
  /** Messages among nodes and services in the quiet period: from 3 s after the last update until the final requests. */
  readonly quiet: { readonly server_messages: number }
  /** The number of messages sent of each type, by any sender. */
  readonly by_type: Readonly<Record<string, number>>
}

/**
 * The verdict on a run.
 *
 * @category models
 * @since 0.1.0
 */
export type Verdict<Judged extends Judgement = Judgement> = Judged & General

/**
 * The deduplication key of a defect: its location, its top stack frame, and its text without numbers and bracketed
 * data.
 */
const dedupKey = ({ stack, text, where }: Defect): string =>
  JSON.stringify([where, stack[0], text.replaceAll(/\[.*\]|\{.*\}|\d+/g, "…")])

/** The first occurrence of each distinct defect, with a count. */
const deduplicate = (defects: ReadonlyArray<Defect>): ReadonlyArray<DistinctDefect> =>
  Object.values(Arr.groupBy(defects, dedupKey)).map((same) => ({ ...same[0], count: same.length }))

/**
 * Checks the availability. Returns one problem if the fraction of successful requests is below `demanded`, and
 * otherwise an empty list.
 *
 * @category validation
 * @since 0.1.0
 */
export const unavailability = (
  { availability, ops }: Pick<General, "availability" | "ops">,
  demanded: number
): ReadonlyArray<string> =>
  availability >= demanded ? [] : [Availability.formatShortfall(ops, availability, demanded)]

const latenciesOf = (operations: ReadonlyArray<Operation>): Latencies => {
  const succeeded = operations.filter(({ ending }) => ending === "ok")
  const measure = (some: ReadonlyArray<Operation>) =>
    quantiles(some.map(({ completed, invoked }) => completed - invoked))
  const byType = Arr.groupBy(succeeded, ({ f }) => f)
  return { all: measure(succeeded), by_type: Record.map(byType, measure) }
}

/**
 * Lists the problems that do not depend on the workload, except defects: nodes that failed, nodes that were ignored
 * after they wrote to an unknown destination, and requests that did not succeed. `demanded` is the fraction of requests
 * that must succeed.
 *
 * @category validation
 * @since 0.2.0
 */
export const troubles = (history: History, demanded: number): ReadonlyArray<string> => {
  const passed = { valid: true, complete: true, problems: [], figures: {} }
  const { causes, others } = Diagnosis.ofRun({ ...history, defects: [] }, passed, demanded)
  return Problems.of({ findings: [...causes, ...others] })
}

/** The log tails of the nodes that failed or did not reply. */
const logsOf = ({ failures = [], logs, nodes, operations, recovery, silences = [] }: History) => {
  if (logs === undefined) return {}
  const answered = new Set(operations.flatMap(({ ending, node }) => (ending === "ok" ? [node] : [])))
  const asked = new Set(operations.map(({ node }) => node))
  const broken = [...failures, ...silences]
  // Nodes that wait for a broken node time out too, and their logs would hide its log.
  const causes = broken.length > 0 ? broken : [...operations.filter(isTimedOut), ...(recovery?.hanging ?? [])]
  const inTrouble = new Set(causes.map(({ node }) => node))
  const suspects = nodes.filter((node) => inTrouble.has(node) || (asked.has(node) && !answered.has(node)))
  return { logs: Object.fromEntries(suspects.map((node) => [node, logs[node] ?? []])) }
}

/**
 * Runs a checker on a history and returns the verdict. The run is valid only if at least the fraction `demanded` of its
 * requests succeeded.
 *
 * @category validation
 * @since 0.1.0
 */
export const judge = <Op extends Operation, Judged extends Judgement>(
  checker: Checker<Op, Judged>,
  history: History<Op>,
  demanded: number
): Verdict<Judged> => {
  const { defects, failures = [], operations, transmissions } = history
  const judgement = Aborted.check(checker, history)
  const isBetweenServers = betweenServers(history)
  const servers = transmissions.filter(isBetweenServers)
  const clients = transmissions.filter((transmission) => !isBetweenServers(transmission))
  const ops = operations.length
  const quiet = quietTimeOf(history)
  const byType = new Map<string, number>()
  for (const { type } of transmissions) byType.set(type, (byType.get(type) ?? 0) + 1)
  const isUnsupported = failures.length > 0 && failures.every((failure) => failure.isUnsupported === true)
  const diagnosis = Diagnosis.ofRun(ExpectedErrors.withPolicy(history, checker), judgement, demanded)
  return {
    ...Diagnosis.decide(judgement, diagnosis, isUnsupported),
    ...(failures.length === 0 ? {} : { complete: false, failures }),
    ...logsOf(Epilogue.include(history)),
    defect_count: defects.length,
    defects: deduplicate(defects),
    ops,
    availability: Availability.successRate(operations),
    latencies: latenciesOf(operations),
    net: { all: traffic(transmissions, ops), clients: traffic(clients, ops), servers: traffic(servers, ops) },
    quiet: {
      server_messages: servers.filter(({ sent }) => quiet !== undefined && sent >= quiet.from && sent < quiet.to).length
    },
    by_type: Object.fromEntries(byType)
  }
}
