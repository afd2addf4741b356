/**
 * The text report of a run, for a terminal: which node had which value when, the faults, the figures, and the verdict.
 *
 * @module
 * @since 0.2.0
 */
import * as Arr from "effect/Array"
import * as Record from "effect/Record"
import * as Columns from "../../node/text/Columns.ts"
import * as Range from "../../node/text/Range.ts"
import { key, type Value } from "../../node/protocol/Value.ts"
import { started } from "../checker/propagation/Propagation.ts"
import * as Failures from "../checker/Failures.ts"
import * as Forgotten from "../checker/set/Forgotten.ts"
import * as SetFindings from "../checker/set/SetFindings.ts"
import * as Report from "../checker/Report.ts"
import { isAbortedByStorm } from "../checker/NodeFailures.ts"
import { quietTimeOf } from "../checker/QuietTime.ts"
import * as Verdict from "../checker/Verdict.ts"
import * as ProblemText from "./ProblemText.ts"
import * as ScenarioText from "./ScenarioText.ts"
import { shortenSentence } from "./PlainText.ts"
import * as ErrorSummary from "./ErrorSummary.ts"
import type { Evidence } from "./evidence/Evidence.ts"
import * as EvidenceText from "./EvidenceText.ts"
import * as Figures from "./Figures.ts"
import * as LastReads from "./LastReads.ts"
import { descriptorOf } from "../faults/Fault.ts"
import { formatLocation } from "../checker/Defects.ts"
import * as Terminal from "./Terminal.ts"
import * as Words from "../../node/text/Words.ts"
import * as Traceability from "./Traceability.ts"

const { formatValues } = Figures
const { entry } = Terminal
const { number, percent, plural, seconds } = Words

/**
 * Options of the text report.
 *
 * @category models
 * @since 0.2.0
 */
export interface Options {
  /** Whether the report mentions the flags of `simulate` that show more detail. Default: false. */
  readonly flags?: boolean
  /** Whether the report shows the messages behind the first failures, and warnings. Default: false. */
  readonly evidence?: boolean
  /**
   * Whether advice names a setting by its flag or by its field in a scenario. Default: by its flag if `flags` is true,
   * and otherwise by its field.
   *
   * @since 0.3.0
   */
  readonly settingNames?: "flags" | "fields"
}

/** Advice is written with flags. For a caller of the library, this replaces them with the fields of a scenario. */
const formatAdvice = (advice: string, { flags = false, settingNames = flags ? "flags" : "fields" }: Options): string =>
  settingNames === "flags" ? advice : advice.replaceAll(/--([a-z-]+)/g, (_, flag: string) => flag.replaceAll("-", "_"))

const maxRows = 10
const maxDefects = 3
const maxFaults = 12

/** The column width of the propagation table. */
const columnWidth = 8

/** How many nodes fit into a row of the table, beside the value and the time of its broadcast. */
const maxNodes = Terminal.terminalWidth / columnWidth - 2

const row = (cells: ReadonlyArray<string>): string => Columns.formatRow([Columns.right(columnWidth)], cells)

/** The words for a delivery of a value to a node. */
interface Wording {
  readonly had: string
  readonly learned: string
  /** Follows the coverage. */
  readonly caveat: string
}

/** A delivered value counts as learned, unless the final reads contradict that. */
const chooseWording = (tracedReport: Report.BroadcastReport | undefined): Wording =>
  tracedReport !== undefined && LastReads.contradictCoverage(tracedReport)
    ? {
        had: "received",
        learned: "received",
        caveat: "; the table and these figures count messages, not what nodes kept"
      }
    : { had: "had", learned: "learned", caveat: "" }

/**
 * The propagation table: when each node learned each of the first values, in ms after the first node did.
 * Values that reached every node at once, as most do without latency, are only counted.
 */
const propagationTable = (
  { courses, history, scenario, verdict }: Report.BroadcastReport,
  { flags = false }: Options,
  { had }: Wording
): ReadonlyArray<string> => {
  const nodes = history.nodes.slice(0, maxNodes)
  const all = started(courses)
  const values = all.filter(
    ({ lessons, start }) =>
      lessons.size < history.nodes.length || [...lessons.values()].some(({ at }) => Math.round(at - start) > 0)
  )
  const atOnce = all.length - values.length
  const hint = flags && scenario.latency === 0 && history.nodes.length > 1 ? "; --latency 50 shows them spread" : ""
  if (values.length === 0) {
    return atOnce === 0 ? [] : [`every node ${had} ${plural(atOnce, "value", "values")} at once${hint}`, ""]
  }
  const absent = verdict.convergence_checked === false ? "not yet" : "never"
  const rows = values.slice(0, maxRows).map(({ lessons, start, value }) => {
    const delays = nodes.map((node) => {
      const delivery = lessons.get(node)
      return delivery === undefined ? absent : `+${number(delivery.at - start)}`
    })
    return [key(value), number(start), ...delays]
  })
  const hidden = [
    ...(values.length > maxRows ? [plural(values.length - maxRows, "more value", "more values")] : []),
    ...(history.nodes.length > maxNodes ? [plural(history.nodes.length - maxNodes, "more node", "more nodes")] : [])
  ]
  return [
    `who ${had} it when (ms after the first node):`,
    row(["value", "at", ...nodes]),
    ...rows.map(row),
    ...(hidden.length === 0 ? [] : [`  … ${hidden.join(", ")}${flags ? ": see --explain VALUE" : ""}`]),
    ...(atOnce === 0 ? [] : [`  ${plural(atOnce, "other value was", "other values were")} everywhere at once${hint}`]),
    ""
  ]
}

const missing = (report: Report.BroadcastReport, suggestsExplain: boolean): ReadonlyArray<string> => {
  const all = LastReads.missing(report)
  const [first] = all
  if (first === undefined) return []
  return entry(
    "missing       ",
    `${plural(all.length, "value is", "values are")} missing at some nodes; the first is ` +
      `${key(first.value)}, at ${Words.abbreviate(first.nodes)}` +
      (suggestsExplain ? ` (--explain ${key(first.value)} shows why)` : "")
  )
}

/** A line that counts some wrong values, says `what` is wrong with them, and lists the first. */
const wrongValues = (heading: string, values: ReadonlyArray<Value>, what: string): ReadonlyArray<string> =>
  values.length === 0
    ? []
    : entry(heading, `${plural(values.length, "value was", "values were")} ${what}: ${formatValues(values)}`)

/** The values that were never acknowledged: no node has promised to keep them. */
const unacknowledged = (report: Report.BroadcastReport): ReadonlyArray<string> => {
  const values = Figures.unansweredValues(report)
  return values.length === 0 ? [] : entry("unanswered    ", Figures.formatUnanswered(values))
}

/** Separates the missing values that amnesia explains from those that it does not. */
const forgottenLines = (report: Report.BroadcastReport): ReadonlyArray<string> => {
  const { forgotten } = report
  if (forgotten.length === 0) return []
  const others = Forgotten.inexcusable(LastReads.missing(report), forgotten)
  return [
    `${number(forgotten.length)} of them forgotten by every node that had them:`,
    ...forgotten
      .slice(0, maxRows)
      .flatMap((one) => Terminal.paragraph(`${key(one.value)}: ${Forgotten.reason(one)}`, "  ")),
    ...(others.length === 0 ? [] : entry("", `${number(others.length)} of them not forgotten: ${formatValues(others)}`))
  ]
}

/** The longest time that the cluster took to converge after a partition. */
const healingLines = ({ healing, verdict }: Report.BroadcastReport, { had }: Wording): ReadonlyArray<string> => {
  const [slowest] = healing.toSorted((a, b) => (b.after ?? Infinity) - (a.after ?? Infinity))
  if (slowest === undefined) return []
  const { after, at, fault, undisturbed } = slowest
  const unhealed =
    verdict.convergence_checked === false
      ? "some node still lacked a value at the abort"
      : "some node never got every value"
  const outcome = after === null ? unhealed : `every node ${had} every value at most ${number(after)} ms later`
  return entry(
    "healing       ",
    `${plural(healing.length, "partition", "partitions")} ended; ${outcome} ` +
      `(after the ${fault} until ${seconds(at)} s${undisturbed ? "" : ", with other faults meanwhile"})`
  )
}

const shortenLines = (lines: ReadonlyArray<string>): ReadonlyArray<string> =>
  lines.length <= maxRows ? lines : [...lines.slice(0, maxRows / 2), "…", ...lines.slice(-maxRows / 2)]

/** The first defects, with their stack traces. */
const defects = ({ verdict }: Report.Report, { flags = false }: Options): ReadonlyArray<string> => {
  if (verdict.defect_count === 0) return []
  const shown = verdict.defects
    .slice(0, maxDefects)
    .flatMap((defect) => [
      `  ${defect.node} at ${number(defect.at)} ms${defect.count === 1 ? "" : `, first of ${number(defect.count)}`}: ${formatLocation(defect)}`,
      ...[...shortenLines(defect.text.split("\n")), ...defect.stack].map((line) => `    ${shortenSentence(line)}`)
    ])
  const hidden = verdict.defects.length - maxDefects
  return [
    `${number(verdict.defect_count)} ${verdict.defect_count === 1 ? "defect" : "defects"} of the program:`,
    ...shown,
    ...(hidden > 0 ? [`  and ${plural(hidden, "other", "others")}${flags ? " (--json lists them all)" : ""}`] : [])
  ]
}

/**
 * The evidence for the first failures. Without the option, it has no messages, and only anomalies and the wrong answers
 * of an aborted run get any.
 */
const selectEvidence = ({ history, verdict }: Report.Report, options: Options): ReadonlyArray<Evidence> => {
  // The report has begun with a storm that aborted the run, so that finding is not repeated.
  const isAborted = isAbortedByStorm(history)
  const all = (verdict.findings ?? []).filter(({ category }) => !isAborted || category !== "message-limit")
  if (options.evidence === true) return ProblemText.selectEvidence(history, { ...verdict, findings: all })
  // An aborted run has no list of problems, so its wrong answers would otherwise appear nowhere.
  const findings = all.filter((finding) => isAborted || ProblemText.isAnomaly(verdict, finding))
  return ProblemText.selectEvidence({ ...history, transmissions: [], faults: [] }, { ...verdict, findings })
}

/** How long the requests that succeeded took. */
const latencyLines = ({ latencies }: Verdict.Verdict): ReadonlyArray<string> => {
  const all = latencies?.all
  if (all === undefined || all === null) return []
  const [median, p95, max] = [all["0.5"], all["0.95"], all["1"]].map(Figures.formatLatency)
  return entry("latency       ", `of requests: ${median} (median), ${p95} (95 %), ${max} (at most)`)
}

/** How long values took to reach every node, and how many never did. */
const spreadTime = ({ spread: { partial_count, times }, verdict }: Report.BroadcastReport): ReadonlyArray<string> => {
  const none = `spread time   none: no value reached every node${Figures.untilAbort(verdict)}`
  if (times === null) return partial_count === 0 ? [] : [none]
  const others =
    partial_count === 0
      ? ""
      : `; ${plural(partial_count, "other value", "other values")} ${Figures.describeUnreached(verdict)}`
  return entry("spread time   ", `${Figures.formatQuantiles(times)} from first node to last${others}`)
}

/** How far, how fast and at what cost values spread. These figures rest on the trace. */
const spreadLines = (report: Report.BroadcastReport, wording: Wording): ReadonlyArray<string> => {
  const { spread, verdict } = report
  const coverage = `${percent(spread.coverage)} of the nodes ${wording.learned} a value`
  return [
    ...entry("coverage      ", `${coverage}${Figures.untilAbort(verdict)}${wording.caveat}`),
    ...spreadTime(report),
    `redundancy    ${number(spread.rmr, 2)} copies of a value sent to a node beyond the first`,
    `hops          ${number(spread.ldh, 2)} from a value's first node to its last`
  ]
}

/** The lines that only a run of the broadcast workload has. */
const broadcastLines = (report: Report.BroadcastReport, options: Options, wording: Wording): ReadonlyArray<string> => {
  const { verdict } = report
  const { set } = verdict
  const lost = SetFindings.provenLost(report.history, set.lost)
  const whyUntraceable = Traceability.whyUntraceable(report)
  const isTraced = whyUntraceable === undefined
  return [
    ...(isTraced ? spreadLines(report, wording) : entry("not traced    ", whyUntraceable)),
    ...entry("stable        ", Figures.formatStable(set)),
    ...(isTraced ? healingLines(report, wording) : []),
    ...missing(report, isTraced && options.flags === true),
    ...(isTraced ? forgottenLines(report) : []),
    ...wrongValues(
      "lost          ",
      lost,
      `known, but the newest reads no longer show ${lost.length === 1 ? "it" : "them"}`
    ),
    ...wrongValues("duplicated    ", set.duplicated, "listed more than once by a read"),
    ...wrongValues("unexpected    ", set.unexpected, "read that no client broadcast"),
    ...unacknowledged(report)
  ]
}

/** The problems of a broadcast run that its own lines do not cover. */
const broadcastProblems = ({ history, scenario, verdict }: Report.BroadcastReport): ReadonlyArray<string> => [
  ...(verdict.failures === undefined
    ? Failures.explainFailedFinalReads(Failures.nodesWithoutFinalRead(history), history.operations)
    : []),
  ...Verdict.troubles(history, scenario.availability)
]

/** The figures of the workload, and the problems to list below them. Anomalies are shown with their evidence. */
const outcomeOf = (
  report: Report.Report,
  options: Options,
  wording: Wording
): readonly [figures: ReadonlyArray<string>, problems: ReadonlyArray<string>] => {
  const { history, verdict } = report
  // If a storm has aborted the run, what the checker found in half a run says nothing.
  if (isAbortedByStorm(history)) return [["aborted       by the message storm"], []]
  const [errors, problems] = [ErrorSummary.format(history), ProblemText.withoutAnomalies(verdict)]
  if (history.storm !== undefined) return [errors, problems]
  return Report.isBroadcast(report)
    ? [[...errors, ...broadcastLines(report, options, wording)], broadcastProblems(report)]
    : [[...errors, ...Figures.formatLines(verdict, { withMeanings: true })], problems]
}

/** How many requests of each kind clients made. */
const requests = (report: Report.Report): string => {
  const { history, verdict } = report
  if (Report.isBroadcast(report)) {
    const count = Arr.countBy(history.operations, ({ f }) => f === "broadcast")
    return `${plural(count, "broadcast", "broadcasts")}, ${plural(verdict.ops - count, "read", "reads")}`
  }
  const byType = Record.toEntries(Arr.groupBy(history.operations.filter(Failures.isRequest), ({ f }) => f))
  return byType.map(([f, same]) => `${number(same.length)} ${f}`).join(", ")
}

const requestLines = (report: Report.Report): ReadonlyArray<string> => {
  const { count, successRate } = Figures.countRequests(report.history)
  const isAborted = report.verdict.failures !== undefined
  const leftCount = report.history.operations.length - count
  return entry(
    "requests      ",
    (count === 0 ? "none" : `${requests(report)}, ${percent(successRate)} succeeded`) +
      (leftCount === 0 ? "" : `; ${plural(leftCount, "client", "clients")} left on purpose`) +
      (isAborted ? "; requests that were open at the abort are not counted" : "")
  )
}

const faults = ({ history }: Report.Report): ReadonlyArray<string> => {
  if (history.faults.length === 0) return []
  const lines = history.faults
    .toSorted((a, b) => a.from - b.from)
    .slice(0, maxFaults)
    .flatMap(({ fault, from, to }) => {
      const { detail, name } = descriptorOf(fault)
      return entry(`  ${seconds(from)}–${seconds(to)} s `, `${name}: ${detail}`)
    })
  const hidden = history.faults.length - maxFaults
  return ["faults:", ...lines, ...(hidden > 0 ? [`  and ${number(hidden)} more`] : []), ""]
}

/**
 * Formats a verdict, as in `valid, NOT COMPLETE`.
 *
 * @category formatting
 * @since 0.2.0
 */
export const verdictOf = (valid: boolean | "unknown", complete: boolean): string =>
  `${valid === true ? "valid" : valid === false ? "NOT VALID" : "validity unknown"}, ` +
  (complete ? "complete" : "NOT COMPLETE")

/** The clause that says why the validity of a run is unknown; empty if it is known. */
const whyUnknown = ({ history, scenario, verdict }: Report.Report, shown: ReadonlyArray<Evidence>): string => {
  const isIdle =
    verdict.valid === "unknown" &&
    history.failures?.[0] === undefined &&
    ScenarioText.countWorkloadRequests(history) === 0
  if (isIdle && scenario.time_limit === 0) return ": clients had no time"
  return isIdle && scenario.rate === 0 ? ": the workload was empty" : ProblemText.whyUnknown(verdict, shown)
}

const heading = ({ history, scenario }: Report.Report): string =>
  [
    plural(scenario.node_count, "node", "nodes"),
    `latency ${Range.format(scenario.latency)} ms ${scenario.latency_dist}`,
    ScenarioText.formatLoad(scenario, history),
    ...ScenarioText.formatFateCounts(ScenarioText.appliedFates(scenario, history)),
    `seed ${scenario.seed}`
  ].join(", ")

/**
 * Formats the text report of a run, as the `simulate` command prints it. It works for any run, including your own nodes
 * and workloads. If the values of a broadcast run cannot be traced, it leaves out the figures that rest on the trace.
 *
 * @category formatting
 * @since 0.2.0
 */
export const account = (report: Report.Report, options: Options = {}): ReadonlyArray<string> => {
  const { history, verdict, workload } = report
  const { net } = verdict
  const isBroadcast = Report.isBroadcast(report)
  const { storm } = history
  const tracedReport = Traceability.ifMeasurable(report)
  const wording = chooseWording(tracedReport)
  const shown = selectEvidence(report, options)
  const [outcome, problems] = outcomeOf(report, options, wording)
  const figures = [
    ...requestLines(report),
    ...latencyLines(verdict),
    ...entry(
      "between nodes ",
      `${number(net.servers.msgs_per_op, 2)} messages per request ` +
        `(${number(net.servers.msg_count)} in all, ${Words.size(net.servers.bytes)})` +
        (quietTimeOf(history) === undefined
          ? ""
          : `, ${number(verdict.quiet.server_messages)} of them in the quiet time at the end`)
    ),
    ...outcome
  ]
  const hasBegun = Figures.hasBegun(verdict)
  const lines = [
    ...entry(isBroadcast ? "" : `${workload}: `, heading(report)),
    "",
    ...(storm === undefined ? [] : [...entry("message storm ", storm), ""]),
    ...(tracedReport === undefined ? [] : propagationTable(tracedReport, options, wording)),
    ...faults(report),
    ...(hasBegun ? figures : []),
    ...ProblemText.format(ProblemText.select(hasBegun ? problems : verdict.problems, history, verdict, shown)),
    ...(hasBegun || (history.pending ?? []).length > 0 ? ProblemText.formatNotChecked(verdict) : []),
    ...defects(report, options),
    ...EvidenceText.format(shown),
    ...ProblemText.logs(report, {
      hint: options.flags === true ? " (--json lists them all)" : "",
      showsTimeouts: true
    }),
    "",
    ...ProblemText.stormWarning(report).flatMap((text) => entry("warning       ", text)),
    ...ProblemText.caveats(report).flatMap((text) => entry("warning       ", formatAdvice(text, options))),
    ...entry("verdict       ", verdictOf(verdict.valid, verdict.complete) + whyUnknown(report, shown))
  ]
  // An empty section would leave two blank lines in a row.
  return lines.filter((line, index) => line !== "" || lines[index - 1] !== "").map(Terminal.line)
}
