/**
 * The headline of a run, in a sentence or two: its worst fault and its outcome.
 */
import * as Record from "effect/Record"
import { isRequest } from "../../checker/Failures.ts"
import type { OperationCause } from "../../history/History.ts"
import { causeOf } from "../../history/OperationCause.ts"
import { shortenSentence } from "../PlainText.ts"
import { isDisturbed } from "../../checker/propagation/Trace.ts"
import type * as Report from "../../checker/Report.ts"
import { key } from "../../../node/protocol/Value.ts"
import { capitalize, list, number, plural, shortList } from "../../../node/text/Words.ts"
import { descriptorOf } from "../../faults/Fault.ts"
import type { Impact } from "../../faults/Impact.ts"
import type { FaultPeriod } from "../../history/History.ts"
import { spread, convergedAt } from "./Knowledge.ts"
import { type Recording, truncate } from "./Recording.ts"
import * as Traceability from "../Traceability.ts"

/** Formats a duration in ms or s, with a precision that suits its size. */
const formatDuration = (ms: number): string =>
  ms < 100 ? `${number(ms)} ms` : `${number(ms / 1000, ms < 1000 ? 2 : 1)} s`

interface WorstFault {
  readonly period: FaultPeriod
  readonly impact: Impact
  /** The number of harmful faults, of which this is the worst. */
  readonly harmfulCount: number
}

const describeFault = ({
  harmfulCount,
  impact: { isPlural, nodes, condition, subject: who },
  period: { from, to }
}: WorstFault): string => {
  // Do not capitalize a node's name.
  const subject = nodes.some((node) => who.startsWith(node)) ? who : capitalize(who)
  const rank = harmfulCount === 1 ? "" : `, the worst of ${number(harmfulCount)} faults`
  return `${subject} ${isPlural ? "were" : "was"} ${condition} for ${formatDuration(to - from)}${rank}.`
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

/** Describes the values that are missing at the end, if any. */
const missing = ({ forgotten, verdict: { set } }: Report.BroadcastReport, recording: Recording): string | undefined => {
  const missed = new Map(recording.values.map(({ missing: nodes, text }) => [text, nodes]))
  const lacking = set.incomplete.flatMap(({ value }) => {
    const nodes = missed.get(key(value)) ?? []
    return nodes.length === 0
      ? []
      : [{ text: truncate(key(value)), nodes: nodes.map((node) => recording.names[node] ?? "") }]
  })
  const [first] = lacking
  if (first === undefined) return undefined
  const count = lacking.length
  if (forgotten.length === count) {
    return count === 1
      ? `Value ${first.text} is forgotten: every node that had it lost its state.`
      : `${number(count)} values are forgotten: every node that had them lost its state.`
  }
  const where = `missing at ${shortList(first.nodes)}`
  return count === 1
    ? `Value ${first.text} is ${where}.`
    : `${number(count)} values are missing somewhere; value ${first.text} is ${where}.`
}

/** Describes how long values took to spread in a run without harmful faults. */
const describeSpread = ({ values }: Recording, times: ReadonlyArray<number>): string => {
  if (times.length === 0) return values.length === 0 ? "No value was broadcast." : "No value reached every node."
  const longest = times.reduce((one, other) => Math.max(one, other))
  return longest === 0
    ? "Every node had every value at once."
    : `Every node had every value within ${formatDuration(longest / 1000)}.`
}

/** Describes how soon the cluster converged after a fault. */
const describeRecovery = (recording: Recording, { period }: WorstFault, faults: ReadonlyArray<FaultPeriod>): string => {
  const convergedMs = convergedAt(recording, 1000 * period.to) / 1000
  if (convergedMs <= period.to) return "Every node had everything by then."
  return `Every node had everything ${formatDuration(convergedMs - period.to)} after that${isDisturbed(period, faults, convergedMs) ? ", with other faults meanwhile" : ""}.`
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
  const finding = report.verdict.findings?.find(({ fails, kind }) => fails && kind !== "unknown")
  if (finding === undefined) return undefined
  const tracedReport = Traceability.ifTraceable(report)
  const isAboutValues = tracedReport !== undefined && (finding.kind === "lost" || finding.kind === "missing")
  return (isAboutValues ? missing(tracedReport, recording) : undefined) ?? `What is wrong: ${introduce(finding.text)}.`
}

/** Summarizes a run in a sentence or two: its worst fault and its outcome. */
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
  const forgotten = Traceability.ifTraceable(report)?.forgotten ?? []
  const harm =
    forgotten.length > 0 ? valuesWiped(forgotten) : lossDuring(slowest.start / 1000, slowest.everywhere / 1000)
  const worstFault = findWorstFault(history.faults, harm)
  const failure = describeFailure(report, recording)
  // Among several faults, the worst need not be the one behind a failure, and naming it would mislead.
  if (failure !== undefined && forgotten.length === 0 && worstFault?.harmfulCount !== 1) return failure
  const outcome = (): string => {
    if (failure !== undefined) return failure
    if (!recording.isReadable) return describeAvailability(report)
    return worstFault === undefined
      ? describeSpread(
          recording,
          known.map(({ everywhere, start }) => everywhere - start)
        )
      : describeRecovery(recording, worstFault, history.faults)
  }
  return [...(worstFault === undefined ? [] : [describeFault(worstFault)]), outcome()].join(" ")
}
