/**
 * The headline of a run, in a few sentences.
 *
 * A fault that stands beside a failure reads as its cause, and a fault that overlaps a delay need not have caused it.
 * So the headline of a failed run names no fault, and no headline ranks faults. The evidence and the value trace say
 * which messages a fault has dropped.
 */
import * as Record from "effect/Record"
import { isRequest } from "../../checker/Failures.ts"
import type { Finding } from "../../checker/Finding.ts"
import type { OperationCause } from "../../history/History.ts"
import { causeOf, isTimedOut } from "../../history/OperationCause.ts"
import { shortenSentence } from "../PlainText.ts"
import * as Report from "../../checker/Report.ts"
import { key, type Value } from "../../../node/protocol/Value.ts"
import { capitalize, list, number, percent, plural, shortList } from "../../../node/text/Words.ts"
import { descriptorOf, survivors } from "../../faults/Fault.ts"
import type { FaultPeriod } from "../../history/History.ts"
import { convergedAt, regainedAt, spread } from "./Knowledge.ts"
import { failuresOf } from "./Recorder.ts"
import { type Recording, truncate } from "./Recording.ts"
import * as ValueText from "../ValueText.ts"
import * as LastReads from "../LastReads.ts"
import * as Traced from "../Traced.ts"

/** Formats a duration in ms or s, with a precision that suits its size. */
const formatDuration = (ms: number): string =>
  ms < 100 ? `${number(ms)} ms` : `${number(ms / 1000, ms < 1000 ? 2 : 1)} s`

/** Formats a duration as an upper bound, which must not be rounded down. */
const formatBound = (ms: number): string => {
  const precisionMs = ms < 100 ? 1 : ms < 1000 ? 10 : 100
  return formatDuration(Math.ceil(ms / precisionMs) * precisionMs)
}

/** Describes the only fault of a run, or counts its faults. Faults without an impact are ignored. */
const describeFaults = (periods: ReadonlyArray<FaultPeriod>): string | undefined => {
  const [first, ...others] = periods.flatMap(({ fault, from, to }) => {
    const { impact, isPermanent = false } = descriptorOf(fault)
    return impact === undefined ? [] : [{ impact, duration: isPermanent ? "" : ` for ${formatDuration(to - from)}` }]
  })
  if (first === undefined) return undefined
  if (others.length > 0) return `The run had ${number(others.length + 1)} faults.`
  const { condition, isPlural, nodes, subject } = first.impact
  // Do not capitalize a node's name.
  const who = nodes.some((node) => subject.startsWith(node)) ? subject : capitalize(subject)
  return `${who} ${isPlural ? "were" : "was"} ${condition}${first.duration}.`
}

/**
 * Describes the values that are missing at the end, with `example` as the example; undefined if that is not missing.
 */
const describeMissing = (report: Traced.TracedReport, example: Value): string | undefined => {
  const isExample = ({ value }: { readonly value: Value }): boolean => key(value) === key(example)
  const all = LastReads.missing(report)
  const nodes = all.find(isExample)?.nodes
  if (nodes === undefined) return undefined
  const text = truncate(key(example))
  const subject =
    all.length === 1 ? `Value ${text}` : `${number(all.length)} values are missing somewhere; value ${text}`
  const holders = report.forgotten.find(isExample)?.by.map(({ node }) => node)
  if (holders !== undefined) {
    const whose = holders.length === 1 ? "its" : "their"
    return `${subject} is forgotten: it reached only ${shortList(holders)}, which lost ${whose} state.`
  }
  const missing = `${subject} is missing at ${shortList(nodes)}.`
  return LastReads.contradictCoverage(report)
    ? missing
    : `${missing} Coverage: on average, a value reached ${percent(report.spread.coverage)} of the nodes.`
}

/** The values that were never acknowledged. */
const findUnanswered = (report: Report.Report): ReadonlyArray<Value> =>
  ValueText.isListed(report) ? ValueText.unansweredValues(report) : []

/** Describes the values that were never acknowledged, in the words of the text report. */
const describeUnanswered = (report: Report.Report, values: ReadonlyArray<Value>): string | undefined => {
  if (values.length === 0) return undefined
  const sentence = `${ValueText.formatUnanswered(values)}.`
  const courses = Traced.ifTraceable(report)?.courses.byKey
  const nodeCounts = values.map((value) => courses?.get(key(value))?.lessons.size ?? 0)
  if (courses === undefined || nodeCounts.includes(report.history.nodes.length)) return sentence
  const reach = nodeCounts.every((count) => count === 0) ? "reached no node" : "did not reach every node"
  return `${sentence} ${values.length === 1 ? "It" : "They"} ${reach}.`
}

/** The values that spread although their clients had timed out, as after a broadcast at a paused node. */
const findTimedOut = (
  { courses, history }: Report.BroadcastReport,
  unanswered: ReadonlyArray<Value>
): ReadonlyArray<Value> => {
  const excluded = new Set(unanswered.map(key))
  const hasSpread = (id: string): boolean =>
    !excluded.has(id) && (courses.byKey.get(id)?.lessons.size ?? 0) >= Math.min(2, history.nodes.length)
  return history.operations.flatMap((one) =>
    one.f === "broadcast" && isTimedOut(one) && hasSpread(key(one.request.message)) ? [one.request.message] : []
  )
}

const describeTimedOut = ([first, ...others]: ReadonlyArray<Value>): string | undefined => {
  if (first === undefined) return undefined
  return others.length === 0
    ? `The client that broadcast ${truncate(key(first))} timed out, but the value spread.`
    : `The clients of ${number(others.length + 1)} broadcasts timed out, but their values spread.`
}

/** Says how long after the end of the last fault the nodes caught up; empty if they had nothing to catch up on. */
const describeRecovery = (recording: Recording): string => {
  const { faults } = recording
  const endUs = faults.reduce((latest, { to }) => Math.max(latest, to), 0)
  const delayUs = convergedAt(recording, endUs) - endUs
  if (faults.length === 0 || delayUs === 0 || delayUs === Infinity) return ""
  const fault = faults.length === 1 ? "the fault" : "the last fault"
  return ` The nodes caught up ${formatDuration(delayUs / 1000)} after ${fault} ended.`
}

/** Says which nodes lost values in a crash, and when they had them again; undefined if none did. */
const describeLosses = (recording: Recording): string | undefined => {
  const { names, values } = recording
  const losers = new Set(values.flatMap(({ losses }) => losses.map(({ node }) => node)))
  if (losers.size === 0) return undefined
  const who = shortList(names.filter((_, node) => losers.has(node)))
  const count = values.filter(({ losses }) => losses.length > 0).length
  const lost = `${who} lost ${plural(count, "value", "values")}`
  const untilUs = regainedAt(recording)
  if (untilUs === Infinity) return `${lost}, and the run ended before every node had every value again.`
  return `${lost}, and had ${count === 1 ? "it" : "them"} again by ${formatBound(untilUs / 1000)}.`
}

/** Describes how far and how fast values spread in a run without a failure, apart from the `unanswered` values. */
const describeSpread = (
  { history, verdict }: Report.BroadcastReport,
  recording: Recording,
  unanswered: ReadonlyArray<Value>
): string | undefined => {
  const excluded = new Set(unanswered.map(key))
  const spreads = recording.values.flatMap(({ text }, index) => (excluded.has(text) ? [] : [spread(recording, index)]))
  if (spreads.length === 0) return excluded.size === 0 ? "No value was broadcast." : undefined
  const value = excluded.size === 0 ? "value" : "other value"
  // A node that is gone for good never catches up, so only the final reads of the other nodes can tell.
  if (verdict.complete && survivors(history.nodes, history.faults).length < history.nodes.length) {
    return `In the end, every remaining node had every ${value}.`
  }
  const timesMs = spreads.map((one) => (one === undefined ? Infinity : (one.everywhere - one.start) / 1000))
  const partialCount = timesMs.filter((time) => time === Infinity).length
  if (partialCount > 0) {
    return `${plural(partialCount, value, `${value}s`)} did not reach every node${ValueText.untilAbort(verdict)}.`
  }
  // The time until each node first had a value says nothing about a node that has lost the value since.
  const losses = describeLosses(recording)
  if (losses !== undefined) return `Every ${value} reached every node. ${losses}${describeRecovery(recording)}`
  const longestMs = timesMs.reduce((most, time) => Math.max(most, time))
  const when = longestMs === 0 ? "at once" : `within ${formatBound(longestMs)} of its broadcast`
  return `Every node had every ${value} ${when}.${describeRecovery(recording)}`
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

/** Describes a failure of a run. */
const describeFailure = (report: Report.Report, finding: Finding): string => {
  const measured = Traced.ifMeasurable(report)
  const { kind, text, value } = finding
  const isAboutValue = measured !== undefined && value !== undefined && (kind === "lost" || kind === "missing")
  return (isAboutValue ? describeMissing(measured, value) : undefined) ?? `What is wrong: ${introduce(text)}.`
}

/** Summarizes a run in a few sentences: its first failure, or else its faults and its outcome. */
export const headline = (report: Report.Report, recording: Recording): string => {
  const measured = Traced.ifMeasurable(report)
  const unanswered = findUnanswered(report)
  const timedOut = measured === undefined ? [] : findTimedOut(measured, unanswered)
  const all = failuresOf(report)
  // "No broadcast succeeded" would read as if no value had spread.
  const failure = all.find(({ kind }) => timedOut.length === 0 || !kind.startsWith("never-succeeded: broadcast"))
  const sentences =
    failure === undefined
      ? [
          all.length === 0 ? describeFaults(report.history.faults) : undefined,
          describeTimedOut(timedOut),
          describeUnanswered(report, unanswered),
          measured === undefined ? describeAvailability(report) : describeSpread(measured, recording, unanswered)
        ]
      : [describeFailure(report, failure), describeUnanswered(report, unanswered)]
  return sentences.filter((sentence) => sentence !== undefined).join(" ")
}
