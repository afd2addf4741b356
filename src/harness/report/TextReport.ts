/**
 * The text report of a run, for a terminal: which node had which value when, the faults, the figures, and the verdict.
 *
 * @module
 * @since 0.2.0
 */
import * as Columns from "../../node/text/Columns.ts"
import { key } from "../../node/protocol/Value.ts"
import { started } from "../checker/propagation/Propagation.ts"
import { isAnomaly } from "../checker/Problems.ts"
import { isWrongValue } from "../checker/set/SetFindings.ts"
import * as Report from "../checker/Report.ts"
import { isAbortedByStorm } from "../checker/NodeFailures.ts"
import * as ProblemText from "./ProblemText.ts"
import * as ScenarioText from "./ScenarioText.ts"
import { shortenSentence } from "./PlainText.ts"
import * as ErrorSummary from "./ErrorSummary.ts"
import type { Evidence } from "./evidence/Evidence.ts"
import * as EvidenceText from "./EvidenceText.ts"
import * as Figures from "./Figures.ts"
import * as LastReads from "./LastReads.ts"
import { descriptorOf } from "../faults/Fault.ts"
import { formatLocation, isDefect } from "../checker/Defects.ts"
import * as Terminal from "./Terminal.ts"
import * as Words from "../../node/text/Words.ts"
import * as Traced from "./Traced.ts"
import * as ValueText from "./ValueText.ts"
import * as Zones from "../history/Zones.ts"

const { entry } = Terminal
const { number, plural, seconds } = Words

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
  /**
   * Whether the run is that of a challenge, whose latency cannot be changed. Default: false.
   *
   * @since 0.14.0
   */
  readonly isChallenge?: boolean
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

/**
 * The propagation table: when each node learned each of the first values, in ms after the first node did.
 * Values that reached every node at once, as most do without latency, are only counted.
 */
const propagationTable = (report: Report.BroadcastReport, options: Options): ReadonlyArray<string> => {
  const { flags = false, isChallenge = false } = options
  const { courses, history, scenario, verdict } = report
  const had = LastReads.contradictCoverage(report) ? "received" : "had"
  const nodes = history.nodes.slice(0, maxNodes)
  const all = started(courses)
  const values = all.filter(
    ({ lessons, start }) =>
      lessons.size < history.nodes.length || [...lessons.values()].some(({ at }) => Math.round(at - start) > 0)
  )
  const atOnce = all.length - values.length
  const hint =
    flags && !isChallenge && Zones.maxLatency(scenario) === 0 && history.nodes.length > 1
      ? "; --latency 50 shows them spread"
      : ""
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

const shortenLines = (lines: ReadonlyArray<string>): ReadonlyArray<string> =>
  lines.length <= maxRows ? lines : [...lines.slice(0, maxRows / 2), "…", ...lines.slice(-maxRows / 2)]

/** The first defects, with their stack traces. */
const defects = ({ verdict }: Report.Report, { flags = false }: Options): ReadonlyArray<string> => {
  if (verdict.defect_count === 0) return []
  const shown = verdict.defects
    .slice(0, maxDefects)
    .flatMap((defect) => [
      `  ${defect.node} at ${number(defect.at)} ms${defect.count === 1 ? "" : `, first of ${number(defect.count)}`}: ${formatLocation(defect)}`,
      ...shortenLines(defect.text.split("\n")).map((line) => `    ${shortenSentence(line)}`),
      ...EvidenceText.formatDetails(defect)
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
const selectEvidence = (report: Report.Report, options: Options): ReadonlyArray<Evidence> => {
  const { history, verdict } = report
  // The report has begun with a storm that aborted the run, so that finding is not repeated.
  const isAborted = isAbortedByStorm(history)
  const all = (verdict.findings ?? []).filter(({ category }) => !isAborted || category !== "message-limit")
  if (options.evidence === true) {
    return ProblemText.selectEvidence(history, { ...verdict, findings: all }, () => Traced.hasCarriers(report))
  }
  // An aborted run has no list of problems, so its wrong answers would otherwise appear nowhere.
  const findings = all.filter((finding) => isAborted || isAnomaly(verdict, finding))
  return ProblemText.selectEvidence({ ...history, transmissions: [], faults: [] }, { ...verdict, findings })
}

/** The lines that follow the figures. */
const outcome = (report: Report.Report, { flags = false }: Options): ReadonlyArray<string> => {
  const { history } = report
  if (isAbortedByStorm(history)) return ["aborted       by the message storm"]
  return [...(ValueText.isListed(report) ? ValueText.formatWrong(report, flags) : []), ...ErrorSummary.format(history)]
}

/** The problems that no other part of the report shows. */
const problems = (report: Report.Report, evidence: ReadonlyArray<Evidence>): ReadonlyArray<string> => {
  const { history, verdict } = report
  // If a storm has aborted the run, what the checker found in half a run says nothing.
  if (isAbortedByStorm(history) && verdict.ops > 0) return []
  return ProblemText.select(
    verdict,
    evidence,
    (one) => isDefect(one) || isAnomaly(verdict, one) || (ValueText.isListed(report) && isWrongValue(one))
  )
}

const faults = ({ history }: Report.Report): ReadonlyArray<string> => {
  if (history.faults.length === 0) return []
  const periods = history.faults.toSorted((a, b) => a.from - b.from)
  const format = ({ fault, from, to }: (typeof periods)[number]) => {
    const { detail, name } = descriptorOf(fault)
    return entry(`  ${seconds(from)}–${seconds(to)} s `, `${name}: ${detail}`)
  }
  return ["faults:", ...Words.firstLines(periods, maxFaults, format, "  "), ""]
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

const passesMaelstrom = "Maelstrom would pass this run, because it is valid"

const heading = ({ history, scenario }: Report.Report): string =>
  [
    plural(scenario.node_count, "node", "nodes"),
    ScenarioText.describeLatency(scenario),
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
  const isBroadcast = Report.isBroadcast(report)
  const { storm } = history
  const tracedReport = Traced.ifMeasurable(report)
  const shown = selectEvidence(report, options)
  const figures = Figures.entries(report)
  const hasBegun = figures.length > 0
  const lines = [
    ...entry(isBroadcast ? "" : `${workload}: `, heading(report)),
    "",
    ...(storm === undefined ? [] : [...entry("message storm ", storm), ""]),
    ...(tracedReport === undefined ? [] : propagationTable(tracedReport, options)),
    ...faults(report),
    ...(hasBegun ? [...Figures.formatLines(figures), ...outcome(report, options)] : []),
    ...ProblemText.format(problems(report, shown)),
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
    ...(verdict.valid === true && !verdict.complete ? entry("note          ", passesMaelstrom) : []),
    ...entry("verdict       ", verdictOf(verdict.valid, verdict.complete) + whyUnknown(report, shown))
  ]
  // An empty section would leave two blank lines in a row.
  return lines.filter((line, index) => line !== "" || lines[index - 1] !== "").map(Terminal.line)
}
