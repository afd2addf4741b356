/**
 * Computes the data of a run's page from its report: the recording for the viewer, the chart series and the table rows.
 *
 * A curve has at most a few hundred points. The recording grows with the run, and is omitted if it would make the page
 * too large for a browser.
 */
import type { Courses } from "../../checker/propagation/Propagation.ts"
import * as Reach from "../../checker/propagation/Reach.ts"
import { betweenServers, type History } from "../../history/History.ts"
import type { MessageFate } from "../../history/Inputs.ts"
import * as SetFindings from "../../checker/set/SetFindings.ts"
import * as Report from "../../checker/Report.ts"
import type { SetFigures } from "../../checker/set/SetFull.ts"
import { isDefect } from "../../checker/Defects.ts"
import type { Verdict } from "../../checker/Verdict.ts"
import { descriptorOf } from "../../faults/Fault.ts"
import { key, type Value } from "../../../node/protocol/Value.ts"
import type { Told } from "../../drivers/Scenario.ts"
import type * as Challenge from "../ChallengeText.ts"
import * as ErrorSummary from "../ErrorSummary.ts"
import * as Evidence from "../evidence/Evidence.ts"
import * as Figures from "../Figures.ts"
import * as Traced from "../Traced.ts"
import * as LastReads from "../LastReads.ts"
import * as ProblemText from "../ProblemText.ts"
import { appliedFates, describeScenario } from "../ScenarioText.ts"
import { headline } from "../recording/Headline.ts"
import { record } from "../recording/Recorder.ts"
import * as Recording from "../recording/Recording.ts"
import * as MessageType from "../../history/MessageType.ts"
import { isListed, unansweredValues } from "../ValueText.ts"

/** Coverage over the time since the first node had a value. Each array has one entry per sample time. */
export interface Curves {
  /** The sample times, in ms. */
  readonly after: ReadonlyArray<number>
  /** The mean share of nodes that know a value. */
  readonly mean: ReadonlyArray<number>
  /** The 5th and 95th percentiles, over the values, of the share of nodes that know a value. */
  readonly low: ReadonlyArray<number>
  readonly high: ReadonlyArray<number>
  /** The share of values that have reached every node. */
  readonly everywhere: ReadonlyArray<number>
}

/** Messages between nodes over time. Each array has one entry per bucket. */
export interface Traffic {
  /** The length of a bucket in ms. */
  readonly bucket: number
  /** When each bucket begins, in ms since the start. */
  readonly from: ReadonlyArray<number>
  /** How many messages of each type were sent; the most frequent type comes first. */
  readonly types: ReadonlyArray<{ readonly type: string; readonly counts: ReadonlyArray<number> }>
  /** How many of the messages sent in each bucket were dropped, at once or later. */
  readonly dropped: ReadonlyArray<number>
}

/** One period of a fault in a chart. Times in ms since the start. */
export interface FaultRow {
  readonly fault: string
  readonly from: number
  readonly to: number
}

/** The data of the charts. */
export interface Charts {
  /** Undefined if there are no values that spread. */
  readonly curves?: Curves | undefined
  /** Whether the run failed, and a node's final read lacks a value that the coverage credits to it. Default: false. */
  readonly isCoverageContradicted?: boolean
  /** Says which nodes the curves leave out; empty if they count all nodes. Default: empty. */
  readonly leftOut?: string
  readonly traffic: Traffic
  /** In the order in which they began. */
  readonly faults: ReadonlyArray<FaultRow>
}

/** The message counts of one type. */
export interface TypeCount {
  readonly type: string
  readonly betweenNodes: number
  readonly withClients: number
  readonly dropped: number
}

/** What is wrong with a value. */
export interface Problem {
  readonly value: string
  readonly what: string
  /** The nodes whose final read lacks it. */
  readonly nodes: ReadonlyArray<string>
}

/** The data from which the viewer draws its diagrams. */
export interface Diagrams {
  readonly columns: Recording.Columns
  /** The texts of the messages. */
  readonly texts: ReadonlyArray<string>
}

/** The end of a node's log. */
export interface NodeLog {
  readonly node: string
  /** How many requests to the node timed out, and of which types; empty if none did. */
  readonly timeouts: string
  readonly lines: ReadonlyArray<string>
}

/** What the page shows. */
export interface PageData {
  readonly scenario: Told
  /** The nodes, network, load and faults of the run, in one line. */
  readonly description: string
  readonly faults: History["faults"]
  /** The scripted faults of single messages that took effect. */
  readonly fates: ReadonlyArray<MessageFate>
  readonly hasFinalRequests: boolean
  /** The command that reproduces the run; empty if there is none. */
  readonly command: string
  readonly workload: string
  readonly verdict: Verdict
  /** Absent for a run without a challenge. */
  readonly challenge?: Challenge.Outcome | undefined
  /** The figures of the run. */
  readonly entries: ReadonlyArray<Figures.Entry>
  /** The errors that nodes sent, in at most three sentences. */
  readonly errorSummary: ReadonlyArray<string>
  /** The warnings about the run itself. */
  readonly caveats: ReadonlyArray<string>
  /** The run in a few sentences. */
  readonly headline: string
  /** The evidence for the first findings. */
  readonly evidence: ReadonlyArray<Evidence.Evidence>
  /** The names of the nodes, and then those of the services. */
  readonly servers: ReadonlyArray<string>
  /** The clause with the reason of the verdict "unknown"; empty if the page needs none. */
  readonly whyUnknown: string
  /** The problems that no other part of the page tells. Those of a broadcast run's values are in `values`. */
  readonly problems: ReadonlyArray<string>
  /** The logs of the nodes that failed or did not reply; undefined if the run has not captured stderr. */
  readonly logs: ReadonlyArray<NodeLog> | undefined
  /** The viewer's data; undefined if it is too large for a page. */
  readonly diagrams: Diagrams | undefined
  readonly charts: Charts
  readonly types: ReadonlyArray<TypeCount>
  /** The results for the values of a broadcast run; undefined for other workloads, and after a message storm. */
  readonly values: { readonly set: SetFigures; readonly problems: ReadonlyArray<Problem> } | undefined
}

const maxPoints = 200

const ascending = (numbers: Iterable<number>): ReadonlyArray<number> => [...new Set(numbers)].toSorted((a, b) => a - b)

/** The shortest time that a curve covers. Without latency it rises at once, and a single point would be invisible. */
const minCurveMs = 1

/**
 * Chooses the sample times for a curve that rises at the times `rises`. If there are too many, half of the samples are
 * spaced evenly by rank, and half evenly in time.
 */
const sampleTimes = (rises: ReadonlyArray<number>): ReadonlyArray<number> => {
  const all = ascending([0, ...rises])
  if (all.length <= 2 * maxPoints) return all
  const last = all.length - 1
  const steps = Array.from({ length: maxPoints }, (_, index) => (index + 1) / maxPoints)
  return ascending([0, ...steps.flatMap((step) => [all[Math.round(last * step)] ?? 0, (all[last] ?? 0) * step])])
}

/** For each sample time in `at`, how many of the sorted `times` are at or before it. */
const counts = (times: ReadonlyArray<number>, at: ReadonlyArray<number>): ReadonlyArray<number> => {
  let count = 0
  return at.map((time) => {
    while ((times[count] ?? Infinity) <= time) count++
    return count
  })
}

const curves = (courses: Courses, history: History): Curves | undefined => {
  const { nodeCount, reaches } = Reach.ofSurvivors(courses, history)
  const delays = reaches.map(({ start, times }) => times.map((at) => at - start))
  if (delays.length === 0) return undefined
  const rises = delays.flat()
  const after = sampleTimes(rises.some((delay) => delay > 0) ? rises : [minCurveMs])
  const known = delays.map((times) => counts(times, after))
  const shares = after.map((_, index) =>
    known.map((count) => (count[index] ?? 0) / nodeCount).toSorted((a, b) => a - b)
  )
  const at = (share: number) => shares.map((sorted) => sorted[Math.floor((sorted.length - 1) * share)] ?? 0)
  return {
    after,
    mean: shares.map((sorted) => sorted.reduce((sum, share) => sum + share, 0) / delays.length),
    low: at(0.05),
    high: at(0.95),
    everywhere: shares.map((sorted) => sorted.filter((share) => share === 1).length / delays.length)
  }
}

const faultRows = ({ faults }: History): ReadonlyArray<FaultRow> =>
  faults
    .map(({ fault, from, to }) => ({ fault: descriptorOf(fault).name, from, to }))
    .toSorted((a, b) => a.from - b.from)

const maxBuckets = 300
const bucketSizes = [100, 200, 500].flatMap((size) => Array.from({ length: 7 }, (_, power) => size * 10 ** power))

const traffic = (history: History): Traffic => {
  const { faults, transmissions } = history
  const end = faults.reduce((latest, { to }) => Math.max(latest, to), transmissions.at(-1)?.sent ?? 0)
  const bucket = ascending(bucketSizes).find((size) => end / size <= maxBuckets) ?? end
  const empty = () => Array.from({ length: Math.floor(end / bucket) + 1 }, () => 0)
  const isBetweenServers = betweenServers(history)
  const byType = new Map<string, Array<number>>()
  const dropped = empty()
  for (const transmission of transmissions) {
    if (!isBetweenServers(transmission)) continue
    const { fate, sent, type } = transmission
    const index = Math.floor(sent / bucket)
    const ofType = byType.getOrInsertComputed(type, empty)
    ofType[index] = (ofType[index] ?? 0) + 1
    if (fate._tag === "Dropped") dropped[index] = (dropped[index] ?? 0) + 1
  }
  const total = (numbers: ReadonlyArray<number>) => numbers.reduce((sum, number) => sum + number, 0)
  return {
    bucket,
    from: dropped.map((_, index) => index * bucket),
    types: [...byType]
      .map(([type, ofType]) => ({ type: MessageType.describe(type), counts: ofType }))
      .toSorted((a, b) => total(b.counts) - total(a.counts)),
    dropped
  }
}

const typeCounts = (history: History): ReadonlyArray<TypeCount> => {
  const isBetweenServers = betweenServers(history)
  const found = new Map<string, { type: string; betweenNodes: number; withClients: number; dropped: number }>()
  for (const transmission of history.transmissions) {
    const { fate, type } = transmission
    const count = found.getOrInsertComputed(type, () => ({
      type: MessageType.describe(type),
      betweenNodes: 0,
      withClients: 0,
      dropped: 0
    }))
    if (isBetweenServers(transmission)) count.betweenNodes++
    else count.withClients++
    if (fate._tag === "Dropped") count.dropped++
  }
  return [...found.values()].toSorted((a, b) => b.betweenNodes + b.withClients - a.betweenNodes - a.withClients)
}

/** The wrong values of a broadcast run, the worst first. */
const problems = (report: Report.BroadcastReport): ReadonlyArray<Problem> => {
  const { history, verdict } = report
  const { set } = verdict
  const missing = LastReads.missing(report)
  const unacknowledged = new Set(set.unacknowledged.map(key))
  // In a run that was aborted early, a value that no read shows may have been on its way.
  const neverRead = verdict.convergence_checked === false ? [] : set.never_read
  const found: ReadonlyArray<readonly [what: string, values: ReadonlyArray<Value>]> = [
    ["lost", SetFindings.provenLost(history, set.lost)],
    ["missing at the end", missing.map(({ value }) => value)],
    ["shown more than once by a read", set.duplicated],
    ["never read", neverRead.filter((value) => !unacknowledged.has(key(value)))],
    ["read, but never broadcast", set.unexpected]
  ]
  const descriptions = new Map<string, Array<string>>()
  for (const [what, values] of found) {
    for (const id of values.map(key)) descriptions.getOrInsert(id, []).push(what)
  }
  const nodesOf = new Map(missing.map(({ nodes, value }) => [key(value), nodes]))
  return [...descriptions].map(([value, what]) => ({ value, what: what.join(", "), nodes: nodesOf.get(value) ?? [] }))
}

const nodeLogs = ({ history, verdict: { logs } }: Report.Report<Told>): ReadonlyArray<NodeLog> | undefined =>
  logs &&
  Object.entries(logs).map(([node, lines]) => ({
    node,
    timeouts: ProblemText.describeTimeouts(history, node) ?? "",
    lines
  }))

/** The limit on messages plus carried values in a page: about 20 MB before compression. */
const maxEntries = 5_000_000
const charsPerEntry = 4

const diagrams = (recording: Recording.Recording, { transmissions }: History): Diagrams | undefined => {
  const { descriptions = [], messages } = recording
  const entries = messages.reduce((sum, { carried }) => sum + 1 + carried.length, 0)
  const describedChars = descriptions.reduce((sum, { text }) => sum + text.length, 0)
  if (entries + describedChars / charsPerEntry > maxEntries) return undefined
  return { columns: Recording.pack(recording), texts: messages.map(({ id }) => transmissions[id]?.text ?? "") }
}

/** Computes the data of a run's page. `command` reproduces the run, or is empty. */
export const pageData = (report: Report.Report<Told>, command: string): PageData => {
  const { history, scenario, verdict, workload } = report
  const charts = { traffic: traffic(history), faults: faultRows(history) }
  const evidence = Evidence.collect(history, verdict.findings ?? [], Infinity, () => Traced.hasCarriers(report))
  const recording = record(report, evidence)
  const hasValues = isListed(report)
  const general = {
    scenario,
    description: describeScenario(scenario, history),
    faults: history.faults.toSorted((a, b) => a.from - b.from),
    fates: appliedFates(scenario, history),
    hasFinalRequests: history.operations.some(({ final }) => final),
    command,
    workload,
    verdict,
    entries: Figures.entries(report),
    errorSummary: ErrorSummary.summarize(history),
    caveats: [...ProblemText.stormAndCaveats(report), ...evidence.flatMap(({ laterCrashes }) => laterCrashes)],
    whyUnknown: ProblemText.whyUnknown(verdict, evidence),
    headline: headline(report, recording),
    evidence,
    servers: [...history.nodes, ...history.services],
    problems: ProblemText.select(
      verdict,
      evidence,
      (one) => isDefect(one) || (hasValues && SetFindings.isWrongValue(one))
    ),
    logs: nodeLogs(report),
    diagrams: diagrams(recording, history),
    types: typeCounts(history)
  }
  if (!hasValues) return { ...general, charts, values: undefined }
  const unacknowledged = unansweredValues(report)
  const set = { ...report.verdict.set, unacknowledged, unacknowledged_count: unacknowledged.length }
  const values = { set, problems: problems(report) }
  if (report.whyUntraceable !== undefined) return { ...general, charts, values }
  const valueCurves = curves(report.courses, history)
  return {
    ...general,
    charts: {
      ...(valueCurves && { curves: valueCurves, leftOut: Figures.describeLeftOut(history) }),
      ...(LastReads.contradictCoverage(report) && { isCoverageContradicted: true }),
      ...charts
    },
    values
  }
}
