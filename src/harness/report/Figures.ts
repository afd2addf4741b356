/**
 * The one list of a run's figures. The text report, the page and the table of several runs all render this list, so
 * only this module decides which figures a run has. A figure that would mislead is absent.
 */
import * as Arr from "effect/Array"
import { memoize } from "effect/Function"
import * as Record from "effect/Record"
import * as Schema from "effect/Schema"
import { number, percent, plural, seconds, size } from "../../node/text/Words.ts"
import { finalReadFailed, isRequest } from "../checker/Failures.ts"
import { nameOf } from "../checker/Finding.ts"
import type { Spread } from "../checker/propagation/Spread.ts"
import type { Quantiles } from "../checker/Quantiles.ts"
import { quietTimeOf } from "../checker/QuietTime.ts"
import * as Report from "../checker/Report.ts"
import type { Judgement, Traffic } from "../checker/Verdict.ts"
import { survivors } from "../faults/Fault.ts"
import type { History } from "../history/History.ts"
import * as Column from "./Column.ts"
import { type Figure, format, formatLatency } from "./Figure.ts"
import * as LastReads from "./LastReads.ts"
import * as Terminal from "./Terminal.ts"
import * as Traced from "./Traced.ts"
import { untilAbort } from "./ValueText.ts"

/** Figures that belong together, with their wording: a line in the terminal, and a tile on the page. */
export interface Entry {
  readonly heading: string
  /** The main figure comes first. An entry without figures says why the run lacks them. */
  readonly figures: ReadonlyArray<Figure>
  /** The figures in words. */
  readonly text: string
  /** What the page writes below the main figure. Default: `text`. */
  readonly caption?: string
  /** Whether the figures only show how far the values got before an abort. Default: false. */
  readonly isPartial?: boolean
}

const figure = (label: Column.Label, value: number): Figure => ({ ...Column.labelled(label), value })

/** An entry whose text is its main figure, followed by a caption. */
const captioned = (heading: string, figures: Arr.NonEmptyReadonlyArray<Figure>, caption: string): Entry => ({
  heading,
  figures,
  text: `${format(figures[0])} ${caption}`,
  caption
})

type Times = Pick<Quantiles, "0.5" | "0.95" | "1">

const timeFigures = (
  label: "request latency" | "spread time" | "stable latency",
  times: Times
): ReadonlyArray<Figure> => [
  figure(`${label}, median`, times["0.5"]),
  figure(`${label}, p95`, times["0.95"]),
  figure(`${label}, at most`, times["1"])
]

const formatTimes = (times: Times): string => `${number(times["0.5"])} ms (median), ${number(times["1"])} ms (at most)`

const countBroadcasts = ({ history }: Report.BroadcastReport): number =>
  Arr.countBy(history.operations, ({ f }) => f === "broadcast")

/** How many requests of each type clients made. */
const formatTypes = (report: Report.Report): string => {
  const { history, verdict } = report
  if (Report.isBroadcast(report)) {
    const count = countBroadcasts(report)
    return `${plural(count, "broadcast", "broadcasts")}, ${plural(verdict.ops - count, "read", "reads")}`
  }
  const byType = Record.toEntries(Arr.groupBy(history.operations.filter(isRequest), ({ f }) => f))
  return byType.map(([f, same]) => `${number(same.length)} ${f}`).join(", ")
}

/** Unlike the verdict's `availability`, which follows Maelstrom, this does not count clients that crash on purpose. */
const requests = (report: Report.Report): Entry => {
  const { operations } = report.history
  const count = Arr.countBy(operations, isRequest)
  const share = Arr.countBy(operations, ({ ending }) => ending === "ok") / count
  const leftCount = operations.length - count
  return {
    heading: "requests",
    figures: count === 0 ? [] : [figure("availability", share), figure("requests", count)],
    text:
      (count === 0 ? "none" : `${formatTypes(report)}, ${percent(share)} succeeded`) +
      (leftCount === 0 ? "" : `; ${plural(leftCount, "client", "clients")} left on purpose`) +
      (report.verdict.failures === undefined ? "" : "; requests that were open at the abort are not counted"),
    caption: `of ${plural(count, "request", "requests")} succeeded: ${formatTypes(report)}`
  }
}

const requestLatency = (times: Times): Entry => {
  const figures = timeFigures("request latency", times)
  const [median, p95, max] = figures.map(({ value }) => formatLatency(value))
  return { heading: "latency", figures, text: `of requests: ${median} (median), ${p95} (95 %), ${max} (at most)` }
}

/** The cost of a value, which does not fall with more reads as that of a request does. Undefined without values. */
export const messagesPerBroadcast = (report: Report.Report): number | undefined => {
  const count = Report.isBroadcast(report) ? countBroadcasts(report) : 0
  return count === 0 ? undefined : report.verdict.net.servers.msg_count / count
}

const traffic = (report: Report.Report): Entry => {
  const {
    history,
    verdict: { net, quiet }
  } = report
  const { bytes, msg_count, msgs_per_op } = net.servers
  const hasQuietTime = quietTimeOf(history) !== undefined
  return captioned(
    "between nodes",
    [
      figure("messages per request", msgs_per_op),
      ...Arr.fromNullishOr(messagesPerBroadcast(report)).map((value) => figure("messages per broadcast", value)),
      figure("messages between nodes", msg_count),
      figure("bytes between nodes", bytes),
      ...(hasQuietTime ? [figure("messages when quiet", quiet.server_messages)] : [])
    ],
    `messages per request (${number(msg_count)} in all, ${size(bytes)})` +
      (hasQuietTime ? `, ${number(quiet.server_messages)} of them in the quiet time at the end` : "")
  )
}

const zoneTraffic = ({ bytes, msg_count, msgs_per_op }: Traffic): Entry =>
  captioned(
    "between zones",
    [figure("between zones per request", msgs_per_op), figure("bytes between zones", bytes)],
    `messages per request (${number(msg_count)} in all, ${size(bytes)})`
  )

/**
 * The names of the checker's figures that the run does not prove. `lost` is unproven if values count as lost only
 * because the final reads did not succeed. If the run was aborted before them, `never_read` is unproven too, because
 * those values may have been on their way.
 */
export const unproven = ({ convergence_checked, findings = [] }: Judgement): ReadonlyArray<string> => {
  if (convergence_checked === false) return ["lost", "never_read"]
  const names = new Set(findings.map(nameOf))
  return names.has(finalReadFailed) && !names.has("lost") ? ["lost"] : []
}

const proven = (judgement: Judgement): Judgement["figures"] =>
  Record.filter(judgement.figures, (_, name) => !unproven(judgement).includes(name))

const StableValues = Schema.Struct({
  stable_count: Schema.Finite,
  stable_latencies: Schema.NullOr(Schema.Struct({ "0.5": Schema.Finite, "0.95": Schema.Finite, "1": Schema.Finite }))
})

/** Whether a judgement is one of the set checker. A field `set` is not enough: a user's checker may have one too. */
export const hasStableValues = Schema.is(Schema.Struct({ set: StableValues }))

const stable = ({ stable_count, stable_latencies: times }: typeof StableValues.Type): Entry => ({
  heading: "stable",
  figures: [
    ...(times === null ? [] : timeFigures("stable latency", times)),
    { ...Column.ofChecker("stable"), value: stable_count }
  ],
  text:
    times === null
      ? "no value"
      : `${plural(stable_count, "value", "values")}; stable latency ${formatTimes(times)}: ` +
        "the time from the acknowledgement to the last read without the value"
})

/** The entries for the figures of a workload's checker. The figure `stable` comes with the stable latency. */
export const checkerEntries = (judgement: Judgement): ReadonlyArray<Entry> =>
  Object.entries(proven(judgement)).map(([name, value]) => {
    if (name === "stable" && hasStableValues(judgement)) return stable(judgement.set)
    const one = { ...Column.ofChecker(name), value }
    const meaning = Column.checkerMeaning(one)
    return {
      heading: one.label,
      figures: [one],
      text: format(one) + (meaning === undefined ? "" : ` (${meaning})`),
      caption: meaning ?? "as the checker counts them"
    }
  })

/** How many nodes stay, if others have left permanently. Coverage, spread time and healing count only those. */
const countStaying = ({ faults, nodes }: History): number | undefined => {
  const { length } = survivors(nodes, faults)
  return length < nodes.length ? length : undefined
}

/** Says which nodes a figure leaves out; empty if it counts all nodes. */
export const describeLeftOut = (history: History): string => {
  const stayingCount = countStaying(history)
  return stayingCount === undefined
    ? ""
    : `; this leaves out ${plural(history.nodes.length - stayingCount, "node that has", "nodes that have")} left`
}

/** How long values took to reach every node, and how many never did. */
const spreadTime = ({ history, spread, verdict }: Traced.TracedReport): ReadonlyArray<Entry> => {
  const { partial_count, times } = spread
  const heading = "spread time"
  const none = { heading, figures: [], text: `none: no value reached every node${untilAbort(verdict)}` }
  if (times === null) return partial_count === 0 ? [] : [none]
  const unreached =
    verdict.convergence_checked === false ? "did not reach every node before the abort" : "never reached every node"
  const others = partial_count === 0 ? "" : `; ${plural(partial_count, "other value", "other values")} ${unreached}`
  const text = `${formatTimes(times)} from first node to last${others}${describeLeftOut(history)}`
  const figures = timeFigures(heading, times).map((one) => ({ ...one, isOfSomeValues: partial_count > 0 }))
  return [{ heading, figures, text }]
}

/** The longest time that the cluster took to converge after a partition. */
const healingTime = ({ healing, history, verdict }: Traced.TracedReport, had: string): ReadonlyArray<Entry> => {
  const [slowest] = healing.toSorted((a, b) => (b.after ?? Infinity) - (a.after ?? Infinity))
  if (slowest === undefined) return []
  const { after, at, fault, undisturbed } = slowest
  const unhealed =
    verdict.convergence_checked === false
      ? "some node still lacked a value at the abort"
      : "some node never got every value"
  const outcome = after === null ? unhealed : `every node ${had} every value at most ${number(after)} ms later`
  const text =
    `${plural(healing.length, "partition", "partitions")} ended; ${outcome} ` +
    `(after the ${fault} until ${seconds(at)} s${undisturbed ? "" : ", with other faults meanwhile"})${describeLeftOut(history)}`
  return [{ heading: "healing", figures: after === null ? [] : [figure("healing time, at most", after)], text }]
}

/** Whether a run had no value to spread. Its coverage and hops are then 0, which says nothing about its nodes. */
export const hadNothingToSpread = ({ coverage }: Spread, hasBroadcasts: boolean): boolean =>
  !hasBroadcasts && coverage === 0

/** How far, how fast and at what cost values spread. A delivered value counts as learned, unless a read lacks it. */
const tracedEntries = (report: Traced.TracedReport, stableValues: Entry): ReadonlyArray<Entry> => {
  const { spread, verdict } = report
  if (hadNothingToSpread(spread, countBroadcasts(report) > 0)) {
    return [{ heading: "coverage", figures: [], text: "none: no value was broadcast" }, stableValues]
  }
  const isContradicted = LastReads.contradictCoverage(report)
  const reach = isContradicted
    ? `received a value${untilAbort(verdict)}; the trace and these figures count messages, not what nodes kept`
    : `learned a value${untilAbort(verdict)}`
  const unreached = verdict.set.unacknowledged_count === 0 ? "" : "; values that reached no node do not count"
  const stayingCount = countStaying(report.history)
  const nodes = stayingCount === undefined ? "nodes" : `${plural(stayingCount, "node", "nodes")} that stayed`
  const partial = (entry: Entry): Entry => ({ ...entry, isPartial: verdict.convergence_checked === false })
  return [
    ...[
      captioned(
        "coverage",
        [figure("coverage", spread.coverage), figure("reached all", spread.reached_all)],
        `of the ${nodes} ${reach}${unreached}`
      ),
      ...spreadTime(report),
      captioned("redundancy", [figure("redundancy", spread.rmr)], "copies of a value sent to a node beyond the first"),
      captioned("hops", [figure("hops", spread.ldh)], "from a value's first node to its last")
    ].map(partial),
    stableValues,
    ...healingTime(report, isContradicted ? "received" : "had").map(partial)
  ]
}

const broadcastEntries = (report: Report.BroadcastReport): ReadonlyArray<Entry> => {
  const { verdict, whyUntraceable = "" } = report
  const { lost } = proven(verdict)
  const entry = stable(verdict.set)
  // The reports list the lost values themselves, so the text need not count them.
  const figures = lost === undefined ? entry.figures : [...entry.figures, { ...Column.ofChecker("lost"), value: lost }]
  const traced = Traced.ifTraceable(report)
  return traced === undefined
    ? [
        { heading: "not traced", figures: [], text: whyUntraceable },
        { ...entry, figures }
      ]
    : tracedEntries(traced, { ...entry, figures })
}

const afterStorm: Entry = {
  heading: "left out",
  figures: [],
  text: "the figures on the workload: after the storm, they only show how far the nodes happened to get"
}

/** The figures of a run, with their wording. It has none if a node failed before the first request was answered. */
export const entries = memoize((report: Report.Report): ReadonlyArray<Entry> => {
  const { history, verdict } = report
  if (verdict.ops === 0 && verdict.failures !== undefined) return []
  const general = [
    requests(report),
    ...Arr.fromNullishOr(verdict.latencies?.all).map(requestLatency),
    traffic(report),
    ...Arr.fromNullishOr(verdict.net.between_zones).map(zoneTraffic)
  ]
  if (history.storm !== undefined) return [...general, afterStorm]
  return [...general, ...(Report.isBroadcast(report) ? broadcastEntries(report) : checkerEntries(verdict))]
})

/** The figures by which a run can be compared with other runs: those of its entries that are not partial. */
export const of = (report: Report.Report): ReadonlyArray<Figure> =>
  entries(report).flatMap(({ figures, isPartial = false }) => (isPartial ? [] : figures))

/** Formats entries for the terminal. */
export const formatLines = (all: ReadonlyArray<Entry>): ReadonlyArray<string> =>
  all.flatMap(({ heading, text }) => Terminal.entry(`${heading} `.padEnd(14), text))
