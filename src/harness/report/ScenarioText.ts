/**
 * Describes the load and the faults of a run, for the headings of reports.
 *
 * The settings alone would mislead: a script has a `rate` of 0 and no `nemesis`, and lists its requests and faults.
 */
import * as Range from "../../node/text/Range.ts"
import { number, plural } from "../../node/text/Words.ts"
import type { Circumstances } from "../checker/Report.ts"
import type { Told } from "../drivers/Scenario.ts"
import type { History } from "../history/History.ts"
import { keyOf, type MessageFate } from "../history/Inputs.ts"
import * as MessageType from "../history/MessageType.ts"
import type * as Zones from "../history/Zones.ts"

/** The settings of a run, with the lists of its script if it has a script. */
type Scripted = Circumstances & Partial<Pick<Told, "client_requests" | "fates" | "requests">>

/** Formats the delay of a message. A delay below 1 ms can decide a race, so it is not rounded to 0. */
export const formatDelay = (delayMs: number): string =>
  `${delayMs < 1 ? Number(delayMs.toPrecision(1)) : number(delayMs)} ms`

/** Describes the fault of one message, as in `gossip from n0 to n1 is lost`. */
export const formatFate = ({ delay = 0, dest, fate, nth = 1, src, type }: MessageFate): string => {
  const late = `${formatDelay(delay)} late`
  const effect = { lost: "is lost", late: `is ${late}`, twice: `arrives twice${delay > 0 ? `, once ${late}` : ""}` }
  return `${MessageType.noun(type)}${nth > 1 ? ` number ${nth}` : ""} from ${src} to ${dest} ${effect[fate]}`
}

const fateNames = { lost: "lost", late: "late", twice: "duplicated" }

/** Counts the faults of single messages by kind, as in `1 lost message` and `2 late messages`. */
export const formatFateCounts = (fates: ReadonlyArray<MessageFate>): ReadonlyArray<string> =>
  Object.entries(fateNames).flatMap(([name, adjective]) => {
    const { length } = fates.filter(({ fate }) => fate === name)
    return length === 0 ? [] : [plural(length, `${adjective} message`, `${adjective} messages`)]
  })

/** The scripted fates that hit a message. A repaired node may no longer send the message that a fate names. */
export const appliedFates = ({ fates = [] }: Scripted, { inputs }: History): ReadonlyArray<MessageFate> => {
  const applied = new Set(inputs?.fates.map(keyOf))
  return fates.filter((fate) => applied.has(keyOf(fate)))
}

/** How many requests clients made before the final reads. */
export const countWorkloadRequests = ({ operations, recovery }: History): number =>
  operations.filter(({ final, invoked }) => !final && invoked < (recovery?.since ?? Infinity)).length

/** Describes the load of a run. If a node's failure aborted the run, its time replaces the planned duration. */
export const formatLoad = (scenario: Scripted, history?: History): string => {
  const { client_requests = [], rate, requests = [], time_limit } = scenario
  const [failure] = history?.failures ?? []
  const duration = (preposition: string): string =>
    failure === undefined
      ? ` ${preposition} ${Range.format(time_limit / 1000)} s`
      : `, aborted at ${number(failure.at)} ms`
  const scripted = client_requests.length + requests.length
  if (rate > 0) {
    const more = scripted === 0 ? "" : ` and ${plural(scripted, "scripted request", "scripted requests")}`
    return `${Range.format(rate)} requests/s${duration("for")}${more}`
  }
  // A caller of the library can also make requests by hand. Only the history has those requests.
  const count = scripted > 0 || history === undefined ? scripted : countWorkloadRequests(history)
  return `${plural(count, "request", "requests")}${duration("in")}`
}

const formatFaults = (scenario: Told, history: History | undefined): string => {
  const { fates = [], faults, nemesis, nemesis_interval } = scenario
  const ofMessages = formatFateCounts(history === undefined ? fates : appliedFates(scenario, history))
  if (nemesis.length > 0) {
    const random = `faults: ${nemesis.join(", ")}, about every ${Range.format(nemesis_interval / 1000)} s`
    return [random, ...ofMessages, ...(faults.length === 0 ? [] : ["and others at given times"])].join(", ")
  }
  const { length } = history?.faults ?? faults
  const all = [...(length === 0 ? [] : [plural(length, "fault", "faults")]), ...ofMessages]
  return all.length === 0 ? "no faults" : all.join(", ")
}

/** What follows the latency of a run that has zones, as in `, 80 ms between 3 zones`. */
export const formatZones = ({ zone_latency = 0, zones = 1 }: Zones.Zones): string =>
  zones === 1 ? "" : `, ${Range.format(zone_latency)} ms between ${number(zones)} zones`

/** Describes the latency, as in `latency 50 ms constant`. */
export const describeLatency = (scenario: Zones.Latencies & Pick<Circumstances, "latency_dist">): string =>
  `latency ${Range.format(scenario.latency)} ms ${scenario.latency_dist}${formatZones(scenario)}`

/** What a heading says about the nodes. A scenario does not tell. */
export interface Subject {
  /** The nodes' settings that the user has given, each as in `fanout 3`. */
  readonly settings: ReadonlyArray<string>
  readonly mayUseTopology: boolean
}

/** The facts of a heading. Without a history, they describe the scenario that several runs share. */
export const clausesOf = (scenario: Told, subject: Subject, history?: History): ReadonlyArray<string> => [
  plural(scenario.node_count, "node", "nodes"),
  ...subject.settings,
  ...(subject.mayUseTopology ? [`${scenario.topology} topology`] : []),
  `${scenario.network} network`,
  describeLatency(scenario),
  formatLoad(scenario, history),
  formatFaults(scenario, history)
]

/** Joins the facts that several headings have in common into one line. */
export const describeCommon = ([first = [], ...others]: ReadonlyArray<ReadonlyArray<string>>): string =>
  first.filter((clause) => others.every((clauses) => clauses.includes(clause))).join(" · ")

/** Describes a single run in one line. */
export const describeScenario = (scenario: Told, history?: History): string =>
  describeCommon([clausesOf(scenario, { settings: [], mayUseTopology: true }, history)])
