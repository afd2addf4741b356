/**
 * The verdict on a run: what the checker of its workload says, and what holds whatever the workload is.
 *
 * @module
 * @since 0.1.0
 */
import * as Arr from "effect/Array"
import type { Anomaly } from "./Anomaly.ts"
import { neverSucceeded } from "./Failures.ts"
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
import { place } from "./Defects.ts"
import { number, percent } from "../../text/Words.ts"

/**
 * What the checker of a workload says of a run.
 *
 * @category models
 * @since 0.1.0
 */
export interface Judgement {
  /** Whether the workload's rules were kept; unknown if nothing happened by which that could be told. */
  readonly valid: boolean | "unknown"
  /** Whether the last request to every node succeeded and its answer lacks nothing; true where there are no last requests. */
  readonly complete: boolean
  /** What was wrong, one sentence each: which value, which node, what to look at. */
  readonly problems: ReadonlyArray<string>
  /** What was counted and measured, by name. */
  readonly figures: Readonly<Record<string, number>>
  /** What breaks the rules, with the requests that prove it. Left out if the checker does not tell requests. */
  readonly anomalies?: ReadonlyArray<Anomaly>
}

/**
 * A workload's rules.
 *
 * @category models
 * @since 0.1.0
 */
export interface Checker<Op extends Operation, Judged extends Judgement> {
  readonly name: string
  readonly check: (history: History<Op>) => Judged
}

/**
 * Messages of one kind of traffic.
 *
 * @category models
 * @since 0.1.0
 */
export interface Traffic {
  readonly msg_count: number
  /** The bytes of their lines, line feeds included. */
  readonly bytes: number
  /** Messages per request of a client. All requests count, the last ones as well. */
  readonly msgs_per_op: number
}

/**
 * A defect that may have been noticed many times, over different messages and at different nodes.
 *
 * @category models
 * @since 0.1.0
 */
export interface DistinctDefect extends Defect {
  /** How often it was noticed. */
  readonly count: number
}

/**
 * What a verdict says whatever the workload is.
 *
 * @category models
 * @since 0.1.0
 */
export interface General {
  /**
   * Whether the workload's rules were kept, no defect was noticed, every node could go on, and enough requests succeeded: at least
   * one of each type, as Maelstrom demands, and the share that the scenario demands.
   */
  readonly valid: boolean | "unknown"
  /**
   * Which requests never succeeded and why, what was wrong by the workload's rules, whether too few requests succeeded, and
   * whether there were defects.
   */
  readonly problems: ReadonlyArray<string>
  /** How many defects were noticed. */
  readonly defect_count: number
  /** Each defect once, as it was noticed first. */
  readonly defects: ReadonlyArray<DistinctDefect>
  /** What ended the run before its time, which is then neither valid nor complete. Left out: nothing did. */
  readonly failures?: ReadonlyArray<Failure>
  /** The last lines in the logs of nodes that could not go on, were not read any more, or let a client wait in vain. */
  readonly logs?: Readonly<Record<NodeId, ReadonlyArray<string>>>
  /** The number of requests that clients made. */
  readonly ops: number
  /** The share of requests that succeeded; 1 if there were none. */
  readonly availability: number
  /** `servers` counts the messages among nodes and services, `clients` those from and to clients. */
  readonly net: { readonly all: Traffic; readonly clients: Traffic; readonly servers: Traffic }
  /** Messages among nodes and services from 3 s after the last request that was no query until the last requests. */
  readonly quiet: { readonly server_messages: number }
  /** The number of messages of each type that were sent, by whomever. */
  readonly by_type: Readonly<Record<string, number>>
}

/**
 * The verdict on a run.
 *
 * @category models
 * @since 0.1.0
 */
export type Verdict<Judged extends Judgement = Judgement> = Judged & General

/** How soon after the last change a cluster should be silent, in ms. */
const silenceAfter = 3000

const traffic = (transmissions: ReadonlyArray<Transmission>, ops: number): Traffic => {
  let bytes = 0
  for (const transmission of transmissions) bytes += transmission.bytes
  return { msg_count: transmissions.length, bytes, msgs_per_op: ops === 0 ? 0 : transmissions.length / ops }
}

/**
 * Equal for two defects that happened in the same place, and whose texts differ only in numbers and in what is in brackets.
 */
const likeness = ({ stack, text, where }: Defect): string =>
  JSON.stringify([where, stack[0], text.replaceAll(/\[.*\]|\{.*\}|\d+/g, "…")])

/** Each defect once, as it was noticed first. */
const distinct = (defects: ReadonlyArray<Defect>): ReadonlyArray<DistinctDefect> =>
  Object.values(Arr.groupBy(defects, likeness)).map((same) => ({ ...same[0], count: same.length }))

/**
 * What is wrong if fewer requests succeeded than must.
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
const succeeded = (operations: ReadonlyArray<Operation>): number =>
  operations.length === 0 ? 1 : operations.filter(({ ending }) => ending === "ok").length / operations.length

/** Says how many defects there were, and which was the first. */
const defectiveness = ([first, ...others]: ReadonlyArray<Defect>): ReadonlyArray<string> => {
  if (first === undefined) return []
  const { at, node, text } = first
  const many = others.length === 0 ? "a defect" : `${number(others.length + 1)} defects; the first is`
  return [`the program has ${many} at ${node} after ${number(at)} ms, ${place(first)}: ${text.split("\n")[0]}`]
}

/** Says which nodes are read no more, because they wrote to somebody who was not there, or as somebody else. */
const silenced = ({ operations, silences = [] }: Pick<History, "operations" | "silences">): ReadonlyArray<string> =>
  silences.map(({ at, dest, line, node, src, type }) => {
    const unanswered = operations.findLast(({ client, ending }) => client === dest && ending !== "ok")
    const whom =
      src !== undefined
        ? `as ${src}, whom nobody has`
        : unanswered === undefined
          ? `to ${dest}, whom nobody has`
          : `to ${dest}, who had left at ${number(unanswered.completed)} ms without an answer`
    const where = line === undefined ? "" : `, in line ${number(line)} of its output`
    return `${node} wrote ${type} ${whom}, at ${number(at)} ms${where}; nothing that it wrote later was read`
  })

/** Says which nodes could not go on. */
const failed = (failures: ReadonlyArray<Failure>): ReadonlyArray<string> =>
  failures.map(({ at, node, text }) => `${node} ${text} (at ${number(at)} ms)`)

/**
 * What is wrong whatever the workload is, but for defects: nodes that could not go on or were not read any more, and requests that
 * did not succeed.
 *
 * @category validation
 * @since 0.2.0
 */
export const troubles = (history: History, demanded: number): ReadonlyArray<string> => {
  const { failures = [], operations } = history
  return [
    ...failed(failures),
    ...neverSucceeded(history),
    ...unavailability({ ops: operations.length, availability: succeeded(operations) }, demanded),
    ...silenced(history)
  ]
}

/** What nodes in trouble wrote last to their logs. */
const logsOf = ({ failures = [], logs, nodes, operations, silences = [] }: History) => {
  if (logs === undefined) return {}
  const answered = new Set(operations.flatMap(({ ending, node }) => (ending === "ok" ? [node] : [])))
  const asked = new Set(operations.map(({ node }) => node))
  const broken = [...failures, ...silences]
  // Nodes that wait for a broken one are late too, and their logs would hide its own.
  const causes = broken.length > 0 ? broken : operations.filter(({ reason }) => reason === timedOut)
  const inTrouble = new Set(causes.map(({ node }) => node))
  const told = nodes.filter((node) => inTrouble.has(node) || (asked.has(node) && !answered.has(node)))
  return { logs: Object.fromEntries(told.map((node) => [node, logs[node] ?? []])) }
}

/**
 * The verdict on a run by the rules of its workload. `demanded` is the share of requests that must succeed, or the run is
 * not valid.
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
  const availability = succeeded(operations)
  const unsuccessful = [...neverSucceeded(history), ...unavailability({ ops, availability }, demanded)]
  const lastChange = operations.reduce((last, { invoked, isQuery }) => (isQuery ? last : Math.max(last, invoked)), 0)
  const byType = new Map<string, number>()
  for (const { type } of transmissions) byType.set(type, (byType.get(type) ?? 0) + 1)
  return {
    ...judgement,
    valid: defects.length + failures.length + unsuccessful.length > 0 ? false : judgement.valid,
    complete: judgement.complete && failures.length === 0,
    problems: [
      ...failed(failures),
      ...unsuccessful,
      ...judgement.problems,
      ...silenced(history),
      ...defectiveness(defects)
    ],
    ...(failures.length === 0 ? {} : { failures }),
    ...logsOf(history),
    defect_count: defects.length,
    defects: distinct(defects),
    ops,
    availability,
    net: { all: traffic(transmissions, ops), clients: traffic(clients, ops), servers: traffic(servers, ops) },
    quiet: {
      server_messages: servers.filter(({ sent }) => sent >= lastChange + silenceAfter && sent < lastRequestsAt).length
    },
    by_type: Object.fromEntries(byType)
  }
}
