/**
 * The headline of a run, in a few sentences: its worst fault and its outcome.
 */
import * as Record from "effect/Record"
import { isRequest } from "../../checker/Failures.ts"
import type { OperationCause } from "../../history/History.ts"
import { causeOf } from "../../history/OperationCause.ts"
import { shortenSentence } from "../PlainText.ts"
import { isDisturbed } from "../../checker/propagation/Trace.ts"
import * as Report from "../../checker/Report.ts"
import { key, type Value } from "../../../node/protocol/Value.ts"
import { capitalize, list, number, percent, plural, shortList } from "../../../node/text/Words.ts"
import { descriptorOf, survivors } from "../../faults/Fault.ts"
import type { Impact } from "../../faults/Impact.ts"
import type { FaultPeriod } from "../../history/History.ts"
import { spread, convergedAt } from "./Knowledge.ts"
import { firstFailure } from "./Recorder.ts"
import { type Recording, truncate } from "./Recording.ts"
import * as Figures from "../Figures.ts"
import * as LastReads from "../LastReads.ts"
import * as Traceability from "../Traceability.ts"

/** Formats a duration in ms or s, with a precision that suits its size. */
const formatDuration = (ms: number): string =>
  ms < 100 ? `${number(ms)} ms` : `${number(ms / 1000, ms < 1000 ? 2 : 1)} s`

interface WorstFault {
  readonly period: FaultPeriod
  readonly impact: Impact
  /** Its score; 0 if no fault did measurable harm, so that this fault is merely the longest. */
  readonly harm: number
  /** The number of harmful faults, of which this is the worst. */
  readonly harmfulCount: number
}

const describeFault = ({
  harm,
  harmfulCount,
  impact: { isPlural, nodes, condition, subject: who },
  period: { fault, from, to }
}: WorstFault): string => {
  // Do not capitalize a node's name.
  const subject = nodes.some((node) => who.startsWith(node)) ? who : capitalize(who)
  const rank = harmfulCount === 1 ? "" : `, the ${harm > 0 ? "worst" : "longest"} of ${number(harmfulCount)} faults`
  const duration = descriptorOf(fault).isPermanent === true ? "" : ` for ${formatDuration(to - from)}`
  return `${subject} ${isPlural ? "were" : "was"} ${condition}${duration}${rank}.`
}

/** Picks the fault that did the most harm; the longest one on a tie. Faults without an impact are ignored. */
const findWorstFault = (
  faults: ReadonlyArray<FaultPeriod>,
  harm: (period: FaultPeriod, lossRate: number) => number
): WorstFault | undefined => {
  const harmful = faults.flatMap((period) => {
    const found = descriptorOf(period.fault).impact
    return found === undefined ? [] : [{ period, impact: found, harm: harm(period, found.lossRate) }]
  })
  const [first] = harmful.toSorted(
    (a, b) => b.harm - a.harm || b.period.to - b.period.from - (a.period.to - a.period.from)
  )
  return first && { ...first, harmfulCount: harmful.length }
}

/** Scores a fault by its loss rate times its overlap with the interval from `since` to `until`. */
const lossDuring =
  (since: number, until: number) =>
  ({ from, to }: FaultPeriod, lossRate: number): number =>
    lossRate * Math.max(0, Math.min(to, until) - Math.max(from, since))

/** Scores a fault by the number of values that it wiped and that no node has at the end. */
const valuesWiped =
  (forgotten: Report.BroadcastReport["forgotten"]) =>
  ({ fault, from }: FaultPeriod): number => {
    const { lostMs = 0, nodes } = descriptorOf(fault)
    return lostMs === 0
      ? 0
      : forgotten.filter(({ by }) => by.some(({ forgot, node }) => forgot === from && nodes.includes(node))).length
  }

/**
 * Describes the values that are missing at the end, with `example` as the example; undefined if that is not missing.
 */
const describeMissing = (report: Report.BroadcastReport, recording: Recording, example: Value): string | undefined => {
  const missed = new Map(recording.values.map(({ missing, text }) => [text, missing]))
  const nodesWithout = (value: Value) => (missed.get(key(value)) ?? []).map((node) => recording.names[node] ?? "")
  if (nodesWithout(example).length === 0) return undefined
  const count = report.verdict.set.incomplete.filter(({ value }) => nodesWithout(value).length > 0).length
  const text = truncate(key(example))
  if (report.forgotten.length === count) {
    return count === 1
      ? `Value ${text} is forgotten: every node that had it lost its state.`
      : `${number(count)} values are forgotten: every node that had them lost its state.`
  }
  const where = `missing at ${shortList(nodesWithout(example))}`
  const missing =
    count === 1
      ? `Value ${text} is ${where}.`
      : `${number(count)} values are missing somewhere; value ${text} is ${where}.`
  return LastReads.contradictCoverage(report)
    ? missing
    : `${missing} Coverage: on average, a value reached ${percent(report.spread.coverage)} of the nodes.`
}

/** The values that were never acknowledged. After a message storm, they only show how far the nodes happened to get. */
const findUnanswered = (report: Report.Report): ReadonlyArray<Value> =>
  Report.isBroadcast(report) && report.history.storm === undefined ? Figures.unansweredValues(report) : []

/** Describes the values that were never acknowledged, in the words of the text report. */
const describeUnanswered = (report: Report.Report, values: ReadonlyArray<Value>): string | undefined => {
  if (values.length === 0) return undefined
  const sentence = `${Figures.formatUnanswered(values)}.`
  const courses = Traceability.ifTraceable(report)?.courses.byKey
  const nodeCounts = values.map((value) => courses?.get(key(value))?.lessons.size ?? 0)
  if (courses === undefined || nodeCounts.includes(report.history.nodes.length)) return sentence
  const reach = nodeCounts.every((count) => count === 0) ? "reached no node" : "did not reach every node"
  return `${sentence} ${values.length === 1 ? "It" : "They"} ${reach}.`
}

/** Describes how far and how fast values spread in a run without a failure, apart from the `unanswered` values. */
const describeSpread = (
  { history, spread: { times }, verdict }: Report.BroadcastReport,
  recording: Recording,
  unanswered: ReadonlyArray<Value>,
  fault: FaultPeriod | undefined
): string | undefined => {
  const excluded = new Set(unanswered.map(key))
  const spreads = recording.values.flatMap(({ text }, index) => (excluded.has(text) ? [] : [spread(recording, index)]))
  if (spreads.length === 0) return excluded.size === 0 ? "No value was broadcast." : undefined
  const value = excluded.size === 0 ? "value" : "other value"
  // A node that is gone for good never catches up, so only the final reads of the other nodes can tell.
  if (verdict.complete && survivors(history.nodes, history.faults).length < history.nodes.length) {
    return `In the end, every remaining node had every ${value}.`
  }
  const partialCount = spreads.filter((one) => (one?.everywhere ?? Infinity) === Infinity).length
  if (partialCount > 0 || times === null) {
    return `${plural(partialCount, value, `${value}s`)} did not reach every node${Figures.untilAbort(verdict)}.`
  }
  const convergedMs = fault === undefined ? 0 : convergedAt(recording, 1000 * fault.to) / 1000
  if (fault === undefined || convergedMs <= fault.to || convergedMs === Infinity) {
    return `Every node had every ${value} ${times["1"] === 0 ? "at once" : `within ${formatDuration(times["1"])}`}.`
  }
  const delay = formatDuration(convergedMs - fault.to)
  const when = excluded.size === 0 ? `everything ${delay} after that` : `every ${value} ${delay} after the fault ended`
  return `Every node had ${when}${isDisturbed(fault, history.faults, convergedMs) ? ", with other faults meanwhile" : ""}.`
}

const causeWords: Record<Exclude<OperationCause, "client-crash">, string> = {
  error: "got an error",
  timeout: "got no reply",
  "malformed-reply": "got a malformed reply"
}

/** Counts the requests by outcome. */
const describeAvailability = ({ history }: Report.Report): string => {
  const operations = history.operations.filter(isRequest)
  if (operations.length === 0) return "No client asked for anything."
  const requests = plural(operations.length, "request", "requests")
  const failed = operations.filter(({ ending }) => ending !== "ok")
  if (failed.length === 0) return `All ${requests} succeeded.`
  const causes = Record.toEntries(causeWords).flatMap(([cause, words]) => {
    const count = failed.filter((one) => causeOf(one) === cause).length
    return count === 0 ? [] : [`${number(count)} ${words}`]
  })
  return `${number(operations.length - failed.length)} of ${requests} succeeded; ${list(causes)}.`
}

/** Inserts the word "request" before the first reference such as `#1`, so that a headline can be read alone. */
export const introduce = (text: string): string =>
  shortenSentence(text).replace(
    /(?<!\S)#\d+( and #)?/,
    (reference, more) => `${more === undefined ? "request" : "requests"} ${reference}`
  )

/** Describes why a run failed; undefined if it did not, or merely had too little to check. */
const describeFailure = (report: Report.Report, recording: Recording): string | undefined => {
  const finding = firstFailure(report)
  if (finding === undefined) return undefined
  const tracedReport = Traceability.ifTraceable(report)
  const { kind, text, value } = finding
  const isAboutValue = tracedReport !== undefined && value !== undefined && (kind === "lost" || kind === "missing")
  return (
    (isAboutValue ? describeMissing(tracedReport, recording, value) : undefined) ?? `What is wrong: ${introduce(text)}.`
  )
}

/** Summarizes a run in a few sentences: its worst fault and its outcome. */
export const headline = (report: Report.Report, recording: Recording): string => {
  const { history } = report
  // An unacknowledged value may never reach some nodes, and the run is still complete.
  const known = [...recording.values.keys()]
    .flatMap((value) => spread(recording, value) ?? [])
    .filter(({ everywhere }) => everywhere < Infinity)
  const slowest = known.reduce(
    (one, other) => (other.everywhere - other.start > one.everywhere - one.start ? other : one),
    { start: 0, everywhere: 0 }
  )
  const tracedReport = Traceability.ifTraceable(report)
  const forgotten = tracedReport?.forgotten ?? []
  const harm =
    forgotten.length > 0 ? valuesWiped(forgotten) : lossDuring(slowest.start / 1000, slowest.everywhere / 1000)
  const worstFault = findWorstFault(history.faults, harm)
  const failure = describeFailure(report, recording)
  // Among several faults, the worst need not be the one behind a failure, and naming it would mislead.
  const namesFault = failure === undefined || forgotten.length > 0 || worstFault?.harmfulCount === 1
  const unanswered = findUnanswered(report)
  const describeSuccess = () =>
    tracedReport === undefined
      ? describeAvailability(report)
      : describeSpread(tracedReport, recording, unanswered, worstFault?.period)
  return [
    worstFault !== undefined && namesFault ? describeFault(worstFault) : undefined,
    failure,
    describeUnanswered(report, unanswered),
    failure === undefined ? describeSuccess() : undefined
  ]
    .filter((sentence) => sentence !== undefined)
    .join(" ")
}
