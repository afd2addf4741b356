/**
 * A run in a sentence or two: what was the matter, and what became of it.
 */
import * as Report from "../../checker/Report.ts"
import { key } from "../../../protocol/Value.ts"
import { capitalize, number, percent, plural, shortList } from "../../../text/Words.ts"
import { descriptorOf } from "../../faults/Fault.ts"
import type { Impact } from "../../faults/Impact.ts"
import { type FaultPeriod, left } from "../../history/History.ts"
import { spread, wholeFrom } from "./Knowledge.ts"
import { type Recording, shortened } from "./Recording.ts"

/** A time in ms, in the unit and with the decimals that suit it. */
const duration = (ms: number): string => (ms < 100 ? `${number(ms)} ms` : `${number(ms / 1000, ms < 1000 ? 2 : 1)} s`)

interface Trouble {
  readonly period: FaultPeriod
  readonly matter: Impact
  /** Of how many faults it is the worst. */
  readonly among: number
}

const told = ({
  among,
  matter: { isPlural: areSeveral, nodes, condition: what, subject: who },
  period: { from, to }
}: Trouble): string => {
  // The name of a node stays as it is.
  const subject = nodes.some((node) => who.startsWith(node)) ? who : capitalize(who)
  const rank = among === 1 ? "" : `, the worst of ${number(among)} faults`
  return `${subject} ${areSeveral ? "were" : "was"} ${what} for ${duration(to - from)}${rank}.`
}

/** Of the faults that harmed somebody, the one that did the most harm; of equal ones the longest. */
const worst = (
  faults: ReadonlyArray<FaultPeriod>,
  harm: (period: FaultPeriod, lost: number) => number
): Trouble | undefined => {
  const harmful = faults.flatMap((period) => {
    const found = descriptorOf(period.fault).impact
    return found === undefined ? [] : [{ period, matter: found, harm: harm(period, found.lossRate) }]
  })
  const [first] = harmful.toSorted(
    (a, b) => b.harm - a.harm || b.period.to - b.period.from - (a.period.to - a.period.from)
  )
  return first && { ...first, among: harmful.length }
}

/** How much was lost between these times because of a fault. */
const lossDuring =
  (since: number, until: number) =>
  ({ from, to }: FaultPeriod, lost: number): number =>
    lost * Math.max(0, Math.min(to, until) - Math.max(from, since))

/** How many values a fault made nodes forget that nobody has at the end. */
const forgettingOf =
  (forgotten: Report.BroadcastReport["forgotten"]) =>
  ({ fault, from }: FaultPeriod): number =>
    fault._tag === "Amnesia"
      ? forgotten.filter(({ by }) => by.some(({ forgot, node }) => forgot === from && fault.nodes.includes(node)))
          .length
      : 0

/** What is missing at the end. */
const missing = ({ forgotten, verdict: { set } }: Report.BroadcastReport, recording: Recording): string | undefined => {
  const missed = new Map(recording.values.map(({ missing: nodes, text }) => [text, nodes]))
  const lacking = set.incomplete.flatMap(({ value }) => {
    const nodes = missed.get(key(value)) ?? []
    return nodes.length === 0
      ? []
      : [{ text: shortened(key(value)), nodes: nodes.map((node) => recording.names[node] ?? "") }]
  })
  const [first] = lacking
  if (first === undefined) return undefined
  const count = lacking.length
  if (forgotten.length === count) {
    return count === 1
      ? `Value ${first.text} is gone: every node that had it forgot it.`
      : `${number(count)} values are gone: every node that had them forgot them.`
  }
  const where = `missing at ${shortList(first.nodes)}`
  return count === 1
    ? `Value ${first.text} is ${where}.`
    : `${number(count)} values are missing somewhere; value ${first.text} is ${where}.`
}

/** How long values took if nothing was the matter. */
const undisturbed = (times: ReadonlyArray<number>): string => {
  if (times.length === 0) return "No value was broadcast."
  const longest = times.reduce((one, other) => Math.max(one, other))
  return longest === 0
    ? "Every node had every value at once."
    : `Every node had every value within ${duration(longest / 1000)}.`
}

/** What became of a broadcast after a fault. */
const recovery = (recording: Recording, { period }: Trouble, faults: ReadonlyArray<FaultPeriod>): string => {
  const whole = wholeFrom(recording, 1000 * period.to) / 1000
  if (whole <= period.to) return "Every node had everything by then."
  const isDisturbed = faults.some((other) => other !== period && other.to > period.to && other.from < whole)
  return `Every node had everything ${duration(whole - period.to)} after that${isDisturbed ? ", with other faults meanwhile" : ""}.`
}

const answers = ({ history: { operations } }: Report.Report): string => {
  const asked = operations.filter(({ reason }) => reason !== left)
  const succeeded = asked.filter(({ ending }) => ending === "ok").length
  const requests = plural(asked.length, "request", "requests")
  return asked.length === 0
    ? "No client asked for anything."
    : succeeded === asked.length
      ? `All ${requests} succeeded.`
      : `${percent(succeeded / asked.length)} of ${requests} succeeded.`
}

/** What the verdict names first as wrong. The requests that prove it are told elsewhere. */
const wrong = ({ verdict: { anomalies = [], problems } }: Report.Report): string | undefined => {
  const [problem] = problems
  const anomaly = anomalies.find(({ name, text }) => problem?.startsWith(`${name}: ${text}`) === true)
  return anomaly === undefined ? problem : `${anomaly.name}: ${anomaly.text}`
}

/** What was the matter in a run, and what became of it. */
export const gist = (report: Report.Report, recording: Recording): string => {
  const { history, verdict } = report
  // A value that nobody acknowledged may be missing somewhere, and the run is complete all the same.
  const known = [...recording.values.keys()]
    .flatMap((value) => spread(recording, value) ?? [])
    .filter(({ everywhere }) => everywhere < Infinity)
  const slowest = known.reduce(
    (one, other) => (other.everywhere - other.start > one.everywhere - one.start ? other : one),
    { start: 0, everywhere: 0 }
  )
  const forgotten = Report.isBroadcast(report) ? report.forgotten : []
  const harm =
    forgotten.length > 0 ? forgettingOf(forgotten) : lossDuring(slowest.start / 1000, slowest.everywhere / 1000)
  const trouble = worst(history.faults, harm)
  const outcome = (): string => {
    const lacking = Report.isBroadcast(report) ? missing(report, recording) : undefined
    const problem = wrong(report)
    if (lacking !== undefined && verdict.failures === undefined) return lacking
    if (problem !== undefined) return `What is wrong: ${problem}.`
    if (!recording.isReadable) return answers(report)
    return trouble === undefined
      ? undisturbed(known.map(({ everywhere, start }) => everywhere - start))
      : recovery(recording, trouble, history.faults)
  }
  return [...(trouble === undefined ? [] : [told(trouble)]), outcome()].join(" ")
}
