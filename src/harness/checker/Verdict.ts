/**
 * The verdict on a run: the result of its workload's checker, plus the checks and statistics common to all workloads.
 *
 * @module
 * @since 0.1.0
 */
import * as Arr from "effect/Array"
import type { Anomaly } from "./Anomaly.ts"
import { explainNeverSucceeded } from "./Failures.ts"
import type { NodeId } from "../../protocol/Message.ts"
import {
  betweenServers,
  type Defect,
  type Failure,
  type History,
  type Operation,
  type Transmission
} from "../history/History.ts"
import { timedOut } from "../history/Unanswered.ts"
import { formatLocation } from "./Defects.ts"
import { number, percent } from "../../text/Words.ts"

/**
 * The result of a workload's checker.
 *
 * @category models
 * @since 0.1.0
 */
export interface Judgement {
  /** Whether the history satisfies the workload's rules; unknown if it holds too little to decide. */
  readonly valid: boolean | "unknown"
  /**
   * Whether the final request to every node succeeded and its reply lacks nothing; true if the workload has no final
   * requests.
   */
  readonly complete: boolean
  /** What was wrong, one sentence each: which value, which node, what to look at. */
  readonly problems: ReadonlyArray<string>
  /** The checker's counts and measurements, by name. */
  readonly figures: Readonly<Record<string, number>>
  /** The anomalies found, with the operations that prove them. Absent if the checker does not report anomalies. */
  readonly anomalies?: ReadonlyArray<Anomaly>
}

/**
 * A checker: decides whether a history satisfies a workload's rules.
 *
 * @category models
 * @since 0.1.0
 */
export interface Checker<Op extends Operation, Judged extends Judgement> {
  readonly name: string
  readonly check: (history: History<Op>) => Judged
}

/**
 * Message statistics for one class of traffic.
 *
 * @category models
 * @since 0.1.0
 */
export interface Traffic {
  readonly msg_count: number
  /** The size of their lines, including line feeds. */
  readonly bytes: number
  /** Messages per client request, including the final requests. */
  readonly msgs_per_op: number
}

/**
 * A deduplicated defect. It may have occurred many times, for different messages and on different nodes.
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
   * Whether the checker passed, no defect occurred, no node failed, and enough requests succeeded: at least one of each
   * type, as Maelstrom requires, and the scenario's `availability`.
   */
  readonly valid: boolean | "unknown"
  /**
   * Every problem, one sentence each: request types that never succeeded and why, the checker's problems, too low an
   * availability, and defects.
   */
  readonly problems: ReadonlyArray<string>
  /** How many defects occurred. */
  readonly defect_count: number
  /** The first occurrence of each distinct defect, with a count. */
  readonly defects: ReadonlyArray<DistinctDefect>
  /** The node failures that aborted the run, which is then neither valid nor complete. Absent if there were none. */
  readonly failures?: ReadonlyArray<Failure>
  /** The log tails of nodes that failed, whose output was no longer read, or that let a request time out. */
  readonly logs?: Readonly<Record<NodeId, ReadonlyArray<string>>>
  /** The number of requests that clients made. */
  readonly ops: number
  /** The share of requests that succeeded; 1 if there were none. */
  readonly availability: number
  /** `servers` counts the messages among nodes and services, `clients` those from and to clients. */
  readonly net: { readonly all: Traffic; readonly clients: Traffic; readonly servers: Traffic }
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

/** How soon after the last update a cluster should stop sending messages. */
const quietAfterMs = 3000

const traffic = (transmissions: ReadonlyArray<Transmission>, ops: number): Traffic => {
  let bytes = 0
  for (const transmission of transmissions) bytes += transmission.bytes
  return { msg_count: transmissions.length, bytes, msgs_per_op: ops === 0 ? 0 : transmissions.length / ops }
}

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
 * Reports too low an availability: one problem if the fraction of successful requests is below `demanded`, otherwise
 * none.
 *
 * @category validation
 * @since 0.1.0
 */
export const unavailability = (
  { availability, ops }: Pick<General, "availability" | "ops">,
  demanded: number
): ReadonlyArray<string> =>
  availability >= demanded
    ? []
    : [
        `${number(availability * ops)} of ${number(ops)} requests succeeded, ${percent(availability)}, ` +
          `but ${percent(demanded)} must`
      ]

/** The share of requests that succeeded. */
const successRate = (operations: ReadonlyArray<Operation>): number =>
  operations.length === 0 ? 1 : operations.filter(({ ending }) => ending === "ok").length / operations.length

/** Formats the number of defects and the first of them. */
const formatDefects = ([first, ...others]: ReadonlyArray<Defect>): ReadonlyArray<string> => {
  if (first === undefined) return []
  const { at, node, text } = first
  const many = others.length === 0 ? "a defect" : `${number(others.length + 1)} defects; the first is`
  return [`the program has ${many} at ${node} after ${number(at)} ms, ${formatLocation(first)}: ${text.split("\n")[0]}`]
}

/**
 * Formats the nodes whose output was no longer read, because they wrote to an unknown destination or with an unknown
 * source.
 */
const formatSilences = ({
  operations,
  silences = []
}: Pick<History, "operations" | "silences">): ReadonlyArray<string> =>
  silences.map(({ at, dest, line, node, src, type }) => {
    const unanswered = operations.findLast(({ client, ending }) => client === dest && ending !== "ok")
    const whom =
      src !== undefined
        ? `as ${src}, which does not exist`
        : unanswered === undefined
          ? `to ${dest}, which does not exist`
          : `to ${dest}, who had left at ${number(unanswered.completed)} ms without an answer`
    const where = line === undefined ? "" : `, in line ${number(line)} of its output`
    return `${node} wrote ${type} ${whom}, at ${number(at)} ms${where}; nothing that it wrote later was read`
  })

/** Formats the node failures that aborted the run. */
const formatFailures = (failures: ReadonlyArray<Failure>): ReadonlyArray<string> =>
  failures.map(({ at, node, text }) => `${node} ${text} (at ${number(at)} ms)`)

/**
 * The workload-independent problems, except defects: nodes that failed or whose output was no longer read, and requests
 * that did not succeed.
 *
 * @category validation
 * @since 0.2.0
 */
export const troubles = (history: History, demanded: number): ReadonlyArray<string> => {
  const { failures = [], operations } = history
  return [
    ...formatFailures(failures),
    ...explainNeverSucceeded(history),
    ...unavailability({ ops: operations.length, availability: successRate(operations) }, demanded),
    ...formatSilences(history)
  ]
}

/** The log tails of the nodes that failed or did not reply. */
const logsOf = ({ failures = [], logs, nodes, operations, silences = [] }: History) => {
  if (logs === undefined) return {}
  const answered = new Set(operations.flatMap(({ ending, node }) => (ending === "ok" ? [node] : [])))
  const asked = new Set(operations.map(({ node }) => node))
  const broken = [...failures, ...silences]
  // Nodes that wait for a broken node time out too, and their logs would hide its log.
  const causes = broken.length > 0 ? broken : operations.filter(({ reason }) => reason === timedOut)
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
  { check }: Checker<Op, Judged>,
  history: History<Op>,
  demanded: number
): Verdict<Judged> => {
  const { defects, failures = [], lastRequestsAt, operations, transmissions } = history
  const judgement = check(history)
  const isBetweenServers = betweenServers(history)
  const servers = transmissions.filter(isBetweenServers)
  const clients = transmissions.filter((transmission) => !isBetweenServers(transmission))
  const ops = operations.length
  const availability = successRate(operations)
  const unsuccessful = [...explainNeverSucceeded(history), ...unavailability({ ops, availability }, demanded)]
  const lastChange = operations.reduce((last, { invoked, isQuery }) => (isQuery ? last : Math.max(last, invoked)), 0)
  const byType = new Map<string, number>()
  for (const { type } of transmissions) byType.set(type, (byType.get(type) ?? 0) + 1)
  return {
    ...judgement,
    valid: defects.length + failures.length + unsuccessful.length > 0 ? false : judgement.valid,
    complete: judgement.complete && failures.length === 0,
    problems: [
      ...formatFailures(failures),
      ...unsuccessful,
      ...judgement.problems,
      ...formatSilences(history),
      ...formatDefects(defects)
    ],
    ...(failures.length === 0 ? {} : { failures }),
    ...logsOf(history),
    defect_count: defects.length,
    defects: deduplicate(defects),
    ops,
    availability,
    net: { all: traffic(transmissions, ops), clients: traffic(clients, ops), servers: traffic(servers, ops) },
    quiet: {
      server_messages: servers.filter(({ sent }) => sent >= lastChange + quietAfterMs && sent < lastRequestsAt).length
    },
    by_type: Object.fromEntries(byType)
  }
}
